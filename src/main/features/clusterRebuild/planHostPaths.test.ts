import { afterEach, expect, test, vi } from 'vitest'
import type { ClusterDefinition } from '#shared/state/clusterDefinition.ts'
import type { HostPathInfo } from '#shared/storage/classifyMount.ts'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { backupAt } from '#testing/backups/backupFixture.ts'
import { bind, definitionWith, savedData, savedService } from '#testing/backups/definitionFixture.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { planDefinitionData, type StoredBackup } from '../backups/index.ts'
import * as hostPathState from './hostPathState.ts'
import { planHostPaths } from './planHostPaths.ts'
import { planData } from './planVolumeRestores.ts'

afterEach(() => void vi.restoreAllMocks())

const first = sampleNode({ id: 'new1', hostname: 'new1' })
const second = sampleNode({ id: 'new2', hostname: 'new2' })
const backupOf = (name: string, node: string, changes: Partial<StoredBackup> = {}): StoredBackup =>
  backupAt('2026-01-01T03:00:00.000Z', {
    name,
    node,
    dataId: `volume:${name}@${node}`,
    path: `${name}@${node}`,
    ...changes,
  })
const folder = (path: string, fileSystem = 'ext4') =>
  ({ path, realPath: path, kind: 'folder', fileSystem, attributes: { owner: '33:34', mode: '750' } }) as const

/** Both old nodes map to new1. Only new2 has /srv/kept, /mnt/used is in use, and services may run on either node. */
async function plan(changes: Partial<ClusterDefinition>, backups: StoredBackup[], fileSystem = 'ext4') {
  const definition = definitionWith({ data: backups.map((backup) => savedData(backup)), ...changes })
  const pending = definition.services.map(({ name }) => name)
  const saved = planDefinitionData({ definition, backups, pending })
  vi.spyOn(hostPathState, 'readHostPathState').mockImplementation(async ({ hostPath }) => ({
    state: hostPath.path === '/mnt/used' ? 'inUse' : 'absent',
    users: 'other',
  }))
  vi.spyOn(hostPathState, 'inspectOnNode').mockImplementation(
    async (node, paths) =>
      new Map(
        paths.map((path): [string, HostPathInfo] => [
          path,
          {
            kind: node === second && path === '/srv/kept' ? 'folder' : 'missing',
            realPath: path,
            fileSystem,
            ...(path === '/mnt/disk' && { unmounted: { point: path, type: 'ext4' } }),
          },
        ]),
      ),
  )
  const context = {
    tools: toolsWith({ clusterState: async () => emptyClusterState({ state: 'idle' }) }),
    signal: new AbortController().signal,
  }
  const mapping = definition.nodes.map((from) => ({ from, to: first }))
  const data = await planData({ definition, saved, mapping }, context)
  const services = pending.map((name) => {
    const nodes = data.findDataNodes(name)
    return { name, nodes: nodes.length > 0 ? nodes : [first, second] }
  })
  const paths = await planHostPaths(
    { saved, restores: [...data.restores, ...data.shareRestores], services },
    context,
  )
  return { data, paths, risks: [...data.risks, ...paths.risks].map(({ text }) => text) }
}

test('copies a read-only file to every node without a risk, but pins a service to a large folder', async () => {
  const services = [savedService('web', ['a', 'b'], [bind('/etc/web', true)])]
  const small = await plan({ services }, [backupOf('/etc/web', 'a'), backupOf('/etc/web', 'b')])
  expect([small.risks, small.data.findDataNodes('web')]).toEqual([[], []])
  expect([...small.data.restores, ...small.paths.copies].map(({ node }) => node)).toEqual([first, second])
  const large = await plan({ services }, [backupOf('/etc/web', 'a', { bytes: 1024 ** 3 })])
  expect([large.data.findDataNodes('web'), large.paths.copies]).toEqual([[first], []])
})

test('restores outer paths first, and the larger of two folders that meet on one node', async () => {
  const services = [savedService('web', ['a', 'b'], [bind('/srv/web/files'), bind('/srv/web')])]
  const backups = [
    backupOf('/srv/web/files', 'a', { bytes: 1 }),
    backupOf('/srv/web/files', 'b'),
    backupOf('/srv/web', 'a'),
  ]
  const { data, risks } = await plan({ services }, backups)
  expect(data.restores.map(({ backup }) => backup.path)).toEqual(['/srv/web@a', '/srv/web/files@b'])
  expect(risks).toEqual([expect.stringMatching(/^\/srv\/web\/files from a will not be restored/)])
})

/** The service mounts /srv/app and `path`, which was a link to `realPath`. */
function planLink(path: string, realPath: string, readOnly = false) {
  const services = [savedService('web', ['a'], [bind('/srv/app', readOnly), bind(path, readOnly)])]
  const hostPaths = [folder('/srv/app'), { ...folder(path), realPath }]
  return plan({ services, hostPaths }, [backupOf(path, 'a'), backupOf('/srv/app', 'a')])
}

test('copies a linked subfolder after the read-only folder that has the link', async () => {
  const { paths, risks } = await planLink('/srv/app/media', '/mnt/media', true)
  expect(paths.copies.map(({ volume }) => volume)).toEqual(['/srv/app', '/srv/app/media'])
  expect([risks, paths.notes.filter(({ tone }) => tone !== 'ok')]).toEqual([[], []])
})

test('restores a shared folder before a local folder that it links to', async () => {
  const services = [savedService('web', ['a'], [bind('/mnt/nas'), bind('/mnt/nas/index')])]
  const backups = [backupOf('/mnt/nas/index', 'a'), backupOf('/mnt/nas', 'a', { dataId: 'share:/mnt/nas' })]
  const { paths } = await plan({ services }, backups)
  expect(paths.allRestores.map(({ volume }) => volume)).toEqual(['/mnt/nas', '/mnt/nas/index'])
})

test('does not restore through a link into a folder that is in use', async () => {
  const { data, risks } = await planLink('/srv/app/media', '/mnt/used')
  expect(data.restores.map(({ volume }) => volume)).toEqual(['/srv/app'])
  expect(risks).toEqual([expect.stringContaining('/srv/app/media on new1 is in use by other')])
})

test('warns if the new node lacks a link that made two mounts share files', async () => {
  const { paths } = await planLink('/uploads', '/srv/app/uploads')
  expect(paths.notes).toMatchObject([{ text: '/uploads and /srv/app will be separate folders on new1.' }])
})

test('pins a service to a shared folder only if the new nodes have not mounted the share', async () => {
  const definition = {
    services: [savedService('web', ['a'], [bind('/mnt/nas')])],
    hostPaths: [folder('/mnt/nas', 'nfs4')],
  }
  const backups = [backupOf('/mnt/nas', 'a', { dataId: 'share:/mnt/nas' })]
  const mounted = await plan(definition, backups, 'nfs4')
  expect(mounted.data.shareRestores).toMatchObject([{ hostPath: { isShared: true } }])
  expect([mounted.data.findDataNodes('web'), mounted.paths.risks, mounted.paths.notes]).toEqual([[], [], []])
  const unmounted = await plan(definition, backups)
  expect(unmounted.data.findDataNodes('web')).toEqual([first])
  expect(unmounted.risks).toContain('/mnt/nas was on a network file system, but is not on new1.')
})

test('creates a log folder, and lists the other paths that the nodes lack', async () => {
  const mounts = [bind('/var/log/web'), bind('/etc/timezone'), bind('/srv/my files')]
  const hostPaths = [folder('/var/log/web'), folder('/srv/my files')]
  const { paths } = await plan({ services: [savedService('web', ['a'], mounts)], hostPaths }, [])
  expect(paths.folders).toMatchObject([first, second].map((node) => ({ node, path: '/var/log/web' })))
  expect(paths.notes.slice(0, 2)).toMatchObject([
    { text: 'web cannot start on new1 and new2, because /etc/timezone is missing there.' },
    { detail: expect.stringContaining("sudo install -d -o 33 -g 34 -m 750 '/srv/my files'") },
  ])
})

test('creates an excluded folder only if no node has it', async () => {
  const names = ['/srv/kept', '/srv/lost']
  const { paths, risks } = await plan(
    {
      services: [
        savedService(
          'web',
          ['a'],
          names.map((path) => bind(path)),
        ),
      ],
      hostPaths: names.map((path) => folder(path)),
      gaps: names.map((name) => ({ kind: 'data', name, severity: 'note', message: '', hint: '' })),
    },
    [],
  )
  expect([risks, paths.folders.map(({ path }) => path)]).toEqual([[], ['/srv/lost', '/srv/lost']])
  expect(paths.notes[0]?.text).toBe('web cannot start on new1, because /srv/kept is missing there.')
})

test('refuses to restore into a mount point whose disk is missing', async () => {
  const services = [savedService('web', ['a'], [bind('/mnt/disk')])]
  await expect(plan({ services }, [backupOf('/mnt/disk', 'a')])).rejects.toThrow('not mounted on new1')
})
