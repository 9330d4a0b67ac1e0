// Provides the `service.move` action. Also finishes moves that were interrupted by a crash or an
// unreachable node.
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { bindTools, defineAction } from '#core/actions/defineAction.ts'
import { runToEnd } from '#core/actions/steps.ts'
import type { ActionTools, GetTools } from '#core/actions/actionTools.ts'
import type { Core } from '#core/core.ts'
import { finishMove } from './finishMove.ts'
import { previewMove } from './movePreview.ts'
import {
  Move,
  moveRecord,
  type CopyAppImage,
  type MoveRecord,
  type MoveTools,
  type VolumeRelocation,
} from './moveJournalEntry.ts'
import { runMove } from './runMove.ts'

const POLL_INTERVAL_MS = 1000
const RETRY_DELAY_MS = 15_000
const RECOVERY_TIMEOUT_MS = 5 * 60_000

export const moveActions = {
  'service.move': defineAction<'service.move', MoveTools>({ preview: previewMove, run: runMove }),
}

interface MoveFeatureDeps {
  /**
   * The dependencies for finishing an interrupted move. They must not retry a rejected login, because
   * recovery runs repeatedly.
   */
  readonly tools: GetTools
  /** Stores the progress of each operation, so that the operation can be finished after a crash. */
  readonly journal: {
    setRecovery(id: string, state: object | null): void
    recoveries(): ReadonlyArray<{ id: string; connectionId: string; state: unknown; isForeign: boolean }>
    forget(id: string): void
  }
  readonly moveBackupHistory: (connectionId: string, relocation: VolumeRelocation) => void
  readonly copyAppImage: CopyAppImage
}

interface MoveCore {
  readonly clusters: Pick<Core['clusters'], 'snapshot' | 'connection' | 'engine'>
  readonly deps: Pick<Core['deps'], 'isOneShot' | 'log'>
  readonly work: Pick<Core['work'], 'signal'>
}

export function createMoveFeature(
  { clusters, deps, work }: MoveCore,
  { tools, journal, moveBackupHistory, copyAppImage }: MoveFeatureDeps,
) {
  /** The IDs of the services that this process could not restart, by operation ID. */
  const leftStopped = new Map<string, readonly string[]>()
  const readEntries = () =>
    journal.recoveries().flatMap((entry) => {
      const record = moveRecord.safeParse(entry.state).data
      return record === undefined ? [] : { ...entry, record }
    })
  const extendTools = (common: ActionTools): MoveTools => ({
    ...common,
    moves: {
      list: () =>
        readEntries().flatMap(({ connectionId, record }) =>
          connectionId === common.connection.id ? record : [],
        ),
      copyAppImage,
      save: (id, record) => journal.setRecovery(id, record),
      release: (id, serviceIds) => {
        if (serviceIds.length > 0) leftStopped.set(id, serviceIds)
        scheduleRecovery(id, RETRY_DELAY_MS)
      },
      moveBackupHistory: (relocation) => moveBackupHistory(common.connection.id, relocation),
    },
  })

  function scheduleRecovery(operationId: string, delayMs: number): void {
    setTimeout(() => void tryRecovery(operationId), delayMs).unref()
  }

  async function tryRecovery(operationId: string): Promise<void> {
    if (work.signal.aborted) return
    try {
      const entry = readEntries().find(({ id }) => id === operationId)
      if (entry === undefined) return
      if (!(await recover(operationId, entry.connectionId, entry.record)))
        return scheduleRecovery(operationId, POLL_INTERVAL_MS)
      journal.forget(operationId)
    } catch (error) {
      deps.log('warn', 'Could not finish an interrupted service move; will retry', {
        error: errorMessage(error),
      })
    }
    scheduleRecovery(operationId, RETRY_DELAY_MS)
  }

  /** Finishes an interrupted move. Returns false if the cluster has not synced yet or the connection is read-only. */
  async function recover(operationId: string, id: string, record: MoveRecord): Promise<boolean> {
    const state = clusters.snapshot(id)
    if (state?.synced !== true || clusters.connection(id).readOnly) return false
    const move = new Move(record, extendTools(tools({ id, name: clusters.connection(id).name })))
    move.operationId = operationId
    for (const service of record.services)
      if (leftStopped.get(operationId)?.includes(service.id) === true) move.stopped.add(service)
    // From the `switching` phase on, this function must restart the services. After a crash in an earlier
    // phase, the general crash recovery restarts them.
    if (record.phase === 'switching' || record.phase === 'committed') {
      for (const service of record.services) if (service.replicas > 0) move.stopped.add(service)
      move.save({ keepsCopies: true })
    }
    const steps = {
      engine: (signal: AbortSignal) => clusters.engine(id, signal),
      state: () => clusters.snapshot(id) ?? state,
    }
    await runToEnd(finishMove(move, steps, withTimeout(work.signal, RECOVERY_TIMEOUT_MS)))
    if (move.result !== null)
      deps.log('info', 'Recovered an interrupted move', {
        node: record.nodes[move.result].hostname,
        warnings: [...move.warnings],
      })
    return true
  }

  // Do not recover moves from a CLI command, because the command could exit before the recovery finishes.
  if (!deps.isOneShot)
    for (const { id, isForeign } of readEntries()) if (!isForeign) scheduleRecovery(id, POLL_INTERVAL_MS)
  return { actions: bindTools(moveActions, extendTools) }
}
