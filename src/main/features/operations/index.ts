// Runs actions, tracks their progress, and recovers from interruptions.
import { partsOf } from '../../../shared/actions/index.ts'
import type { ActionTools, GetTools, NotedTasks } from '../../core/actions/tools.ts'
import type { Core } from '../../core/core.ts'
import type { ActionTable } from '../../core/actions/define.ts'
import { lateBinding } from '../../core/lateBinding.ts'
import { tellCutOff } from './cutOff.ts'
import { dataGuard } from './dataGuard.ts'
import { actionsHandlers } from './handlers.ts'
import { Operations } from './operations.ts'
import { releasePins } from './pinRelease.ts'
import { pinStore } from '../storage/index.ts'
import { putBackSecondTasks } from './putBack.ts'
import { secondTaskBook } from './secondTaskBook.ts'
import { unfinishedBook, type Unfinished } from './unfinishedBook.ts'
import { createActionRegistry } from './registry.ts'

export type { Operations } from './operations.ts'

interface OperationsFeatureDeps {
  readonly actionTable: () => ActionTable
  readonly tools: GetTools
  readonly previewTools: GetTools
  /** Receives the operations that a previous process left unfinished. */
  readonly cutOff: (left: readonly Unfinished[]) => void
}

export function createOperationsFeature(
  { deps, store, clusters, self, work }: Core,
  { actionTable, tools, previewTools, cutOff }: OperationsFeatureDeps,
) {
  const { audit } = store
  const { log } = deps
  const book = secondTaskBook(store.database)
  const unfinished = unfinishedBook(store.database)
  const locations = pinStore(store.database)
  const actions = createActionRegistry(actionTable)
  const lateOperations = lateBinding<Operations>('operations')
  const pins = releasePins({
    store: locations,
    clusters,
    log,
    isChanging: (id, service) => lateOperations.get().isChanging(id, service),
  })
  const guard = dataGuard({
    actions,
    store: locations,
    journal: pins.journal,
    state: (id) => clusters.picture(id),
  })
  const operations = lateOperations.set(
    new Operations({ clusters, audit, log, tools, unfinished, work, actions, guard }),
  )
  const left = unfinished.left()
  cutOff(left)
  const stopTelling = tellCutOff({ left, clusters, operations })
  const stopPuttingBack = putBackSecondTasks({ book, clusters, operations, log, caller: self })
  return {
    operations,
    journal: unfinished,
    tools: ({ id }: ActionTools['connection']) => ({
      secondTasks: {
        note: (task: Parameters<NotedTasks['note']>[0]) => book.note(id, task),
        forget: (serviceId: string) => book.forget(id, serviceId),
        pins: pins.journal(id),
      },
    }),
    find: (id: string) => {
      const found = operations.find(id)
      return found && { connectionId: found.connectionId, parts: partsOf([found.action]) }
    },
    handlers: {
      actions: actionsHandlers({ clusters, operations, audit, actions, guard, tools: previewTools }),
    },
    /** Runs at shutdown, before streams end. @returns the changes that could not be reverted */
    stop: () => {
      stopPuttingBack()
      stopTelling()
      return [...operations.close(), ...pins.close()]
    },
  }
}
