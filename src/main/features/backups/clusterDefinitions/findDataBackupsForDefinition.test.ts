import { expect, test } from 'vitest'
import {
  inventory,
  movedData,
  pinnedTo,
  service,
  volume,
} from '#testing/backups/servicesAndVolumesFixture.ts'
import { planBackup } from '../create/backupPlan.ts'
import type { StoredBackup } from '../backupTypes.ts'
import { findDataBackupsForDefinition } from './findDataBackupsForDefinition.ts'

const backupOf = (name: string, node: string): StoredBackup => ({
  format: 1,
  kind: 'volume',
  cluster: 'prod',
  name,
  node,
  service: null,
  image: null,
  volume: null,
  createdAt: '2026-01-01T03:00:00.000Z',
  bytes: 1,
  storedBytes: 1,
  file: '',
  sha256: '',
  encrypted: true,
  destination: 'nas',
  path: `${name}@${node}`,
})

test('reports data as missing and uses its last backup if the new backup failed or the node is lost', () => {
  const services = [service('web', ['uploads:/data']), service('wiki', ['pages:/data'], { running: 0 })]
  const cluster = inventory(services, [volume('uploads', 'node1', ['web'])], { down: 'node2' })
  const { data, gaps } = findDataBackupsForDefinition({
    plan: planBackup(cluster, { sources: [], meanwhile: 'run' }),
    services: [...cluster.state.services.values()],
    nodes: [...cluster.state.nodes.values()],
    written: new Set(),
    backups: [
      backupOf('uploads', 'node1'),
      backupOf('pages', 'node2'),
      backupOf('pages', 'node3'),
      backupOf('unused', 'node2'),
    ],
  })
  expect(data.map(({ backup }) => backup)).toEqual(['uploads@node1', 'pages@node2'])
  expect(gaps.map(({ severity, name }) => `${severity} ${name}`)).toEqual([
    'missing uploads',
    'missing volumes of node2',
  ])
})

test.each([
  ['is down', 'node2', { down: 'node2' }, 'volumes of node2'],
  ['was removed', 'gone', {}, 'pages'],
])(
  'refers to the last real backup, not to an old copy, if the node of the live copy %s',
  (_, node, conditions, name) => {
    const wiki = service('wiki', ['pages:/data'], { running: 0, ...pinnedTo(node) })
    const dataFacts = movedData('wiki', 'pages', 'node1', node)
    const cluster = inventory([wiki], [volume('pages', 'node1')], { ...conditions, dataFacts })
    const plan = planBackup(cluster, { sources: [], meanwhile: 'run' })
    expect(plan.items).toMatchObject([{ kind: 'missing', name }])
    const { data, gaps } = findDataBackupsForDefinition({
      plan,
      services: [wiki.model],
      nodes: [...cluster.state.nodes.values()],
      written: new Set(),
      backups: [backupOf('pages', 'node1'), backupOf('pages', node)],
    })
    expect(data.map(({ backup }) => backup)).toEqual([`pages@${node}`])
    expect(gaps).toMatchObject([{ severity: 'missing', name }])
  },
)

test('does not refer to a damaged backup, even if this run wrote it', () => {
  const cluster = inventory([service('web', ['uploads:/data'])], [volume('uploads', 'node1', ['web'])])
  const backup = { ...backupOf('uploads', 'node1'), fileProblem: 'wrongSize' } as const
  const plan = planBackup(cluster, { sources: [], meanwhile: 'run' })
  const input = { plan, services: [], nodes: [], written: new Set([backup.path]), backups: [backup] }
  expect(findDataBackupsForDefinition(input)).toMatchObject({
    data: [{ backup: null }],
    gaps: [{ severity: 'missing' }],
  })
})
