import { expect, test } from 'vitest'
import { sampleNode } from '../../../../testing/shared/samples.ts'
import type { PlanItem } from '../../../../shared/model/swarm/stack.ts'
import type { FoundVolume, VolumesByNode } from '../../../core/actions/actionTools.ts'
import { planVolumeFiles } from './planVolumeFiles.ts'

const nodes = ['node1', 'node2'].map((hostname) => sampleNode({ id: `id-${hostname}`, hostname }))
const seen = new Map(nodes.map(({ id }) => [id, []]))
const item = (verb: PlanItem['verb']): PlanItem => ({
  kind: 'volume',
  name: 'shop_site',
  id: null,
  verb,
  restarts: false,
  tasks: 0,
  fields: [],
  fieldCount: 0,
  note: 'Made on node2 when its task starts',
})
const mount = {
  Type: 'volume',
  Source: 'shop_site',
  Target: '/site',
  VolumeOptions: { Labels: { 'swarmdeck.folder': 'site' } },
}
const web = {
  key: 'web',
  name: 'shop_web',
  spec: {
    TaskTemplate: {
      ContainerSpec: { Image: 'web:1', User: '1000:1001', Mounts: [mount] },
      Placement: { Constraints: ['node.hostname == node2'] },
    },
  },
  live: null,
  changes: true,
  image: 'web:1',
}
const file = (path: string) => ({ path, text: 'a', encoding: 'utf8' as const })
const files = [file('site/css/a.css'), file('sites.txt')]

test('copies a folder’s files into its new volume on the service’s node', () => {
  const { items, findings, fills } = planVolumeFiles(
    [item('create')],
    [web],
    { files, compose: [] },
    nodes,
    seen,
  )
  expect(fills).toMatchObject([
    {
      node: { hostname: 'node2' },
      volume: { name: 'shop_site', driver: 'local' },
      target: '/site',
      owner: { uid: 1000, gid: 1001 },
      files: [{ path: 'css/a.css' }],
    },
  ])
  expect(items[0]?.note).toMatch(/1 file will be copied from site/)
  expect(findings).toEqual([])
  expect(planVolumeFiles([item('leave')], [web], { files, compose: [] }, nodes, seen).fills).toEqual([])
})

test('warns if a volume will start without its files', () => {
  const messages = (...rest: [typeof files, typeof seen]) =>
    planVolumeFiles([item('create')], [web], { files: rest[0], compose: [] }, nodes, rest[1]).findings.map(
      ({ message }) => message,
    )
  expect(messages([], seen)).toEqual([
    'The volume shop_site will start empty: the stack’s files do not include the folder site.',
  ])
  expect(messages(files, new Map())).toEqual([
    'The volume shop_site will start empty: node2 cannot be reached.',
  ])
})

test('warns if a project’s folder has changed since it was copied', () => {
  const record = { path: 'compose.yml', text: 'x-swarmdeck: { origin: folder }', encoding: 'utf8' as const }
  const plan = (verb: PlanItem['verb'], folder: typeof files, volumes: VolumesByNode) =>
    planVolumeFiles(
      [item(verb)],
      [web],
      { files: [record, ...folder], compose: [record.path] },
      nodes,
      volumes,
    )
  const folderDigest = plan('create', files, seen).fills[0]?.volume.labels['swarmdeck.folder-digest']
  const volume = { name: 'shop_site', stack: 'shop', options: {}, passwordMark: '' }
  const codes = (folder: typeof files, found: FoundVolume = { ...volume, folderDigest }) =>
    plan('leave', folder, new Map([['id-node2', [found]]])).findings.map(({ code }) => code)

  const changed = [...files, file('site/new.html')]
  expect(codes(changed)).toEqual(['plan.volumeStale'])
  expect([codes(files), codes([]), codes(changed, volume)]).toEqual([[], [], []])
})
