// Tests how a new process finishes a move of `db` from node1 to node2 that a crash interrupted.
import { expect, it, vi } from 'vitest'
import { volume } from '../../../../testing/engine/memorySwarm.ts'
import { sampleConnection } from '../../../../testing/shared/samples.ts'
import { MoveFixture } from '../../../../testing/storage/moveFixture.ts'
import { constraintsOf, withConstraints } from '../temporaryConstraints.ts'
import { createMoveFeature } from './moveFeature.ts'
import { MOVE_LABEL, type MoveRecord } from './moveJournalEntry.ts'
import { planMove } from './movePlan.ts'

interface Crash {
  readonly phase: MoveRecord['phase']
  /** The node that the stopped service is assigned to. */
  readonly node: string
  readonly isForeign?: boolean
  readonly readOnly?: boolean
  readonly isOneShot?: boolean
}

async function recover({ phase, node, isForeign = false, readOnly = false, isOneShot = false }: Crash) {
  const swarm = new MoveFixture()
  const followMove = vi.fn(() => [])
  swarm.overrides = { followMove }
  swarm.add('db', { mounts: [volume('data')], constraints: ['node.hostname==node1'] })
  const action = { kind: 'service.move', service: 'db', node: 'node2', stackFile: false } as const
  const { record } = await planMove(action, swarm.context())
  swarm.node2.addVolume('data', {}, { [MOVE_LABEL]: record.id })
  swarm.scale('db', 0)
  swarm.update('db', (spec) => withConstraints(spec, [`node.hostname==${node}`]))
  let state: object | null = { ...record, phase }
  const clusters = {
    snapshot: () => swarm.state(),
    connection: () => sampleConnection({ readOnly }),
    engine: async () => swarm.engine,
  }
  const work = new AbortController()
  const moveBackupHistory = vi.fn()
  createMoveFeature(
    { clusters, deps: { isOneShot, log() {} }, work },
    {
      tools: () => swarm.context().tools,
      journal: {
        setRecovery: (_, saved) => void (state = saved),
        recoveries: () => [{ id: 'operation', connectionId: 'connection', state, isForeign }],
        forget() {},
      },
      moveBackupHistory,
      copyAppImage: async () => ({ missing: [] }),
    },
  )
  await vi.advanceTimersByTimeAsync(5000)
  work.abort()
  return {
    runsOn: swarm.locate('db'),
    assignedTo: constraintsOf(swarm.spec('db')).join().slice(-5),
    hasCopy: swarm.node2.volumes.has('data'),
    backupsFollow: [followMove.mock.calls.length, moveBackupHistory.mock.calls.length],
    isFinished: state === null,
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
