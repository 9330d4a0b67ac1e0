// Runs actions, tracks their progress, and recovers from interruptions.
import { getAffectedResources } from '#shared/actions/index.ts'
import type { ActionTools, ContainerPause, GetTools, ReplicaJournal } from '#core/actions/actionTools.ts'
import type { Core } from '#core/core.ts'
import type { ActionTable } from '#core/actions/defineAction.ts'
import { lateBinding } from '#core/lateBinding.ts'
import { reportInterrupted } from './interruptedOperations.ts'
import { createActionGuard } from './actionGuard.ts'
import { actionsHandlers } from './handlers.ts'
import { Operations } from './operations.ts'
import { removeTemporaryConstraints } from './removeTemporaryConstraints.ts'
import { moveNeedsPin, createPinStore } from '../storage/index.ts'
import { createServiceResumer, RESUME_INTERVAL_MS } from './resumeServices.ts'
import { createPauseStore } from './pauseStore.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import { createReplicaChangeStore } from './replicaChangeStore.ts'
import { createOperationJournal } from './operationJournal.ts'
import { createActionRegistry } from './actionRegistry.ts'
import { AppError } from '#shared/errors.ts'

export { merge as mergeOperationChanges, type OperationChange } from './operationChanges.ts'
export type { Operations } from './operations.ts'

interface OperationsFeatureDeps {
  readonly actionTable: () => ActionTable
  readonly tools: GetTools
  readonly previewTools: GetTools
}

export function createOperationsFeature(
  { deps, store, clusters, nodeConnections, self, work, wake }: Core,
  { actionTable, tools, previewTools }: OperationsFeatureDeps,
) {
  const { audit } = store
  const { log, isOneShot } = deps
  const replicaStore = createReplicaChangeStore(store.database)
  const unfinished = createOperationJournal(store.database)
  const locations = createPinStore(store.database)
  // Leave crash recovery to the app's next start, because a CLI command exits too soon to finish it. The CLI
  // therefore sees no abandoned operations.
  const recoverable = <Journal extends { abandoned(): unknown }>(journal: Journal): Journal =>
    deps.isOneShot ? { ...journal, abandoned: () => [] } : journal
  const actions = createActionRegistry(actionTable)
  const lateOperations = lateBinding<Operations>('operations')
  const pins = removeTemporaryConstraints({
    store: recoverable(locations),
    clusters,
    log,
    isHeld: (serviceId) => unfinished.recoveries().some(({ state }) => moveNeedsPin(state, serviceId)),
    isChanging: (id, service) => lateOperations.get().isChanging(id, service),
  })
  const guard = createActionGuard({
    actions,
    store: locations,
    journal: pins.journal,
  })
  const operations = lateOperations.set(
    new Operations({ clusters, audit, log, tools, unfinished, work, actions, guard, isOneShot }),
  )
  const interrupted = recoverable(unfinished).abandoned()
  const stopReporting = reportInterrupted({ unfinished: interrupted, clusters, operations })
  const pauses = createPauseStore(store.database)
  const resumer = createServiceResumer({
    replicas: replicaStore,
    pauses,
    isSettling: () => wake.isSettling(),
    clusters,
    nodeHost: (...args) => nodeConnections.host(...args),
    operations,
    log,
    caller: self,
    signal: work.signal,
  })
  const stopResuming = deps.isOneShot
    ? null
    : startPeriodicJob({
        intervalMs: RESUME_INTERVAL_MS,
        log,
        failureMessage: 'The journal of temporary changes could not be read',
        run: resumer.poll,
      })
  return {
    operations,
    preview: guard.preview.bind(guard),
    /** The operations that a previous Swarmdeck process left unfinished. */
    interrupted,
    failures: resumer.checks,
    journal: unfinished,
    tools: ({ id }: ActionTools['connection']) => ({
      // The guard replaces this function for each action.
      preflight: (): never => {
        throw new AppError('internal', 'Only an action can run the preflight.')
      },
      replicaJournal: {
        note: (task: Parameters<ReplicaJournal['note']>[0]) => replicaStore.save(id, task),
        forget: (serviceId: string) => replicaStore.remove(id, serviceId),
        findOriginal: (serviceId: string) => replicaStore.findOriginal(id, serviceId),
        pins: pins.journal(id),
        pauses: {
          note: (pause: ContainerPause) => pauses.save(id, pause),
          forget: pauses.remove,
          releaseLater: pauses.abandon,
        },
        resumeAbandoned: (objectIds: readonly string[]) => resumer.resumeNow(id, objectIds),
      },
    }),
    find: (id: string) => {
      const found = operations.find(id)
      return found && { connectionId: found.connectionId, parts: getAffectedResources([found.action]) }
    },
    handlers: {
      actions: actionsHandlers({ clusters, operations, audit, actions, guard, tools: previewTools }),
    },
    /**
     * Called at shutdown, before the event streams to clients are closed.
     * @returns the changes that could not be reverted
     */
    stop: () => {
      stopResuming?.()
      stopReporting()
      return [...operations.close(), ...pins.close()]
    },
  }
}
