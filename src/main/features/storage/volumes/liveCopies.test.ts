import { describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { STOPPED_CONSTRAINT } from '#shared/model/swarm/stoppedService.ts'
import { suggestMigration } from '#shared/state/migrationForm.ts'
import { sourcesOf } from '#shared/storage/backup.ts'
import {
  inventory,
  movedData,
  NFS_OPTIONS,
  pinnedTo,
  service,
  STOPPED,
  volume,
} from '#testing/backups/servicesAndVolumesFixture.ts'
import { taskOf } from '#testing/services/swarmFixtures.ts'

type Conditions = NonNullable<Parameters<typeof inventory>[2]>
const app = (overrides: Partial<Service> = {}) => service('app', ['data:/data'], overrides)
const idle = (...nodes: string[]) => nodes.map((node) => volume('data', node))
const running = (node: string) => volume('data', node, ['app'])
const find = (...args: Parameters<typeof inventory>) => inventory(...args).volumes[0]!

/** Formats the result as `live nodes | nodes with an old copy`. */
function decide(...args: Parameters<typeof inventory>): string {
  const { liveNodes = [], on } = find(...args)
  const live = liveNodes.map((id) => id.replace('id-', '')).sort()
  return [...live, '|', ...on.flatMap(({ isOld, hostname }) => (isOld ? hostname : []))].join(' ')
}

const moved = { dataFacts: movedData('app', 'data', 'node1', 'node2') }
const noSsh = { unread: ['node2', new AppError('ssh.unreachable', 'No route.')] } as const

describe('a running service', () => {
  it('has its data where its container runs', () =>
    expect(decide([app()], [...idle('node1'), running('node2')])).toBe('node2 | node1'))

  it('has its data on an unreachable node if its task runs there', () =>
    expect(decide([app()], idle('node1'), { ...noSsh, tasks: [taskOf('app.1', 'node2')] })).toBe(
      'node2 | node1',
    ))

  it('has two candidates while it runs without its data', () => {
    const withoutData = [{ task: 't', node: 'id-node1', runsOn: 'id-node2', empty: true }]
    expect(decide([app({ withoutData })], [...idle('node1', 'node3'), running('node2')])).toBe(
      'node1 node2 | node3',
    )
  })

  it.each<Service['mode']>([{ kind: 'global' }, { kind: 'replicated', replicas: 2 }])(
    'keeps the copy of a task that is missing, in mode %j',
    (mode) => expect(decide([app({ mode })], [...idle('node1'), running('node2')])).toBe('node1 node2 |'),
  )

  it('is not contradicted by a stopped service that can run on the same node', () => {
    const job = service('job', ['data:/data'], STOPPED)
    expect(decide([app(), job], [...idle('node1'), running('node2')])).toBe('node2 | node1')
  })

  it('does not make the copy of a stopped standalone container old', () => {
    const users = [{ container: 'c', name: 'solo', service: null, running: false }]
    expect(decide([app()], [volume('data', 'node1', [], { users }), running('node2')])).toBe('node1 node2 |')
  })
})

it.each<[string, Partial<Service>, string[], Conditions, string]>([
  ['is pinned', pinnedTo('node2'), ['node1', 'node2'], {}, 'node2 | node1'],
  ['was moved', {}, ['node1', 'node2'], moved, 'node2 | node1'],
  ['has neither a pin nor a move', {}, ['node1', 'node2'], {}, 'node1 node2 |'],
  ['is pinned to a node that is down', pinnedTo('node2'), ['node1'], { down: 'node2' }, 'node2 | node1'],
  ['is pinned to a node without SSH', pinnedTo('node2'), ['node1'], noSsh, 'node2 | node1'],
  ['was moved to a node that is down', {}, ['node1'], { ...moved, down: 'node2' }, 'node2 | node1'],
  ['has lost the copy that was moved', pinnedTo('node2'), ['node1'], moved, 'node2 | node1'],
  ['has nothing to do with a node that is down', {}, ['node1'], { down: 'node2' }, 'node1 |'],
  [
    'is pinned to the copy that it was moved from',
    pinnedTo('node1'),
    ['node1', 'node2'],
    moved,
    'node1 node2 |',
  ],
  ['is pinned to a node on which it never ran', pinnedTo('node2'), ['node1'], {}, 'node1 |'],
  ['has a typo in its pin', pinnedTo('nod2'), ['node1'], {}, 'node1 |'],
  [
    'is pinned to a removed node',
    pinnedTo('gone'),
    ['node1'],
    { dataFacts: movedData('app', 'data', 'node3', 'gone') },
    'gone | node1',
  ],
  [
    'was created after the move',
    { createdAt: '2101-01-01T00:00:00Z' },
    ['node1', 'node2'],
    moved,
    'node1 node2 |',
  ],
  [
    'is global',
    { mode: { kind: 'global' }, constraints: ['node.hostname!=node1', STOPPED_CONSTRAINT] },
    ['node1', 'node2', 'node3'],
    {},
    'node2 node3 | node1',
  ],
])('finds the live copy of a stopped service that %s', (_, overrides, nodes, conditions, expected) =>
  expect(decide([app({ ...STOPPED, ...overrides })], idle(...nodes), conditions)).toBe(expected),
)

it('reads a share through any node, and finds no old copy of it', () => {
  const share = volume('data', 'node1', [], { options: NFS_OPTIONS })
  expect(decide([app({ ...STOPPED, ...pinnedTo('node2') })], [share], { down: 'node2' })).toBe('node1 |')
})

it('decides nothing about a volume that nothing uses', () =>
  expect(decide([], idle('node1', 'node2'))).toBe('|'))

describe('the dialogs', () => {
  function presets(...args: Parameters<typeof inventory>) {
    const found = find(...args)
    const { copy, copyFrom } = suggestMigration({ volume: found, profile: null, services: [], image: '' })
    return {
      copy,
      copyFrom,
      backUp: sourcesOf(found).flatMap((each) => (each.kind === 'volume' ? each.node : [])),
    }
  }

  it('preset the live copy', () =>
    expect(presets([app()], [...idle('node1'), running('node2')])).toEqual({
      copy: true,
      copyFrom: 'id-node2',
      backUp: ['node2'],
    }))

  it('preset no source for a migration if two copies may be live', () =>
    expect(presets([app(STOPPED)], idle('node1', 'node2'))).toEqual({
      copy: true,
      copyFrom: null,
      backUp: ['node1', 'node2'],
    }))

  it.each([[['node1']], [[]]])('still ask for an unreachable live copy, with copies on %j', (nodes) =>
    expect(presets([app({ ...STOPPED, ...pinnedTo('node2') })], idle(...nodes), { down: 'node2' })).toEqual({
      copy: true,
      copyFrom: null,
      backUp: ['id-node2'],
    }),
  )
})
