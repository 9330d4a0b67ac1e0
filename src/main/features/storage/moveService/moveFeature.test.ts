// Tests how a new process finishes a move of `db` from node1 to node2 that a crash interrupted.
import { expect, it, vi } from 'vitest'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { volume } from '#testing/engine/memorySwarm.ts'
import { sampleConnection } from '#testing/shared/samples.ts'
import { MoveFixture } from '#testing/storage/moveFixture.ts'
import { withConstraints } from '../temporaryConstraints.ts'
import { createMoveFeature } from './moveFeature.ts'
import { MOVE_LABEL, moveRecord, type MoveRecord } from './moveJournalEntry.ts'
import { planMove } from './movePlan.ts'

interface Crash {
  readonly phase: MoveRecord['phase']
  /** The node that the stopped service is assigned to. */
  readonly node: string
  readonly isForeign?: boolean
  readonly readOnly?: boolean
  readonly isOneShot?: boolean
}

const action = { kind: 'service.move', service: 'db', node: 'node2', stackFile: false } as const

function start(
  swarm: MoveFixture,
  { isForeign = false, readOnly = false, isOneShot = false }: Partial<Crash> = {},
) {
  const clusters = {
    snapshot: () => swarm.state(),
    connection: () => sampleConnection({ readOnly }),
    engine: async () => swarm.engine,
  }
  const moveBackupHistory = vi.fn()
  const { actions } = createMoveFeature(
    { clusters, deps: { isOneShot, log() {} }, work: new AbortController() },
    {
      tools: () => swarm.context().tools,
      journal: {
        setRecovery: (id, state) => swarm.context().tools.moves.save(id, moveRecord.nullable().parse(state)),
        recoveries: () =>
          [...swarm.journal].map(([id, state]) => ({ id, connectionId: 'connection', state, isForeign })),
        forget() {},
      },
      moveBackupHistory,
      copyAppImage: async () => ({ missing: [] }),
    },
  )
  return { moveBackupHistory, move: () => swarm.run(actions['service.move'].run(action, swarm.context())) }
}

async function recover(crash: Crash) {
  const swarm = new MoveFixture()
  const followMove = vi.fn(() => [])
  swarm.overrides = { followMove }
  swarm.add('db', { mounts: [volume('data')], constraints: ['node.hostname==node1'] })
  const { record } = await planMove(action, swarm.context())
  swarm.node2.addVolume('data', {}, { [MOVE_LABEL]: record.id })
  swarm.scale('db', 0)
  swarm.update('db', (spec) => withConstraints(spec, [`node.hostname==${crash.node}`]))
  swarm.journal.set('operation', { ...record, phase: crash.phase })
  const { moveBackupHistory } = start(swarm, crash)
  await vi.advanceTimersByTimeAsync(5000)
  return {
    runsOn: swarm.locate('db'),
    assignedTo: constraintsOf(swarm.spec('db')).join().slice(-5),
    hasCopy: swarm.node2.volumes.has('data'),
    backupsFollow: [followMove.mock.calls.length, moveBackupHistory.mock.calls.length],
    isFinished: swarm.journal.size === 0,
  }
}

it.each<[Crash, object]>([
  [
    { phase: 'copying', node: 'node1' },
    { assignedTo: 'node1', hasCopy: false, backupsFollow: [0, 0] },
  ],
  [
    { phase: 'switching', node: 'node2' },
    { runsOn: 'node1', hasCopy: true, backupsFollow: [0, 0] },
  ],
  [
    { phase: 'committed', node: 'node2' },
    { runsOn: 'node2', hasCopy: true, backupsFollow: [1, 1] },
  ],
  [
    { phase: 'committed', node: 'node3' },
    { runsOn: null, hasCopy: true, backupsFollow: [0, 0] },
  ],
  [
    { phase: 'settled', node: 'node2' },
    { assignedTo: 'node2', hasCopy: true },
  ],
])('finishes %j', async (crash, expected) => {
  expect(await recover(crash)).toMatchObject({ ...expected, isFinished: true })
})

it.each([{ isForeign: true }, { readOnly: true }, { isOneShot: true }])(
  'changes nothing with %j',
  async (given) => {
    expect(await recover({ phase: 'copying', node: 'node1', ...given })).toMatchObject({
      hasCopy: true,
      isFinished: false,
    })
  },
)

it('finishes a revert in the background, and refuses another move until then', async () => {
  const swarm = new MoveFixture()
  swarm.add('db', { mounts: [volume('data')] })
  const { move } = start(swarm)
  swarm.on('last pass', () => (swarm.onRequest = () => expect.fail('Docker refuses every request.')))
  await move()
  swarm.onRequest = () => {}
  expect(await move()).toContain('already being moved')
  await vi.advanceTimersByTimeAsync(20_000)
  expect([swarm.locate('db'), swarm.node2.volumes.size, swarm.journal.size]).toEqual(['node1', 0, 0])
})
