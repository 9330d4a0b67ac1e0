// Actions in progress, with what a program that was killed left behind.
import { partsOf } from '../../../shared/actions/index.ts'
import type { Caller } from '../../../shared/contract/index.ts'
import type { ActionTools } from '../../core/actions/accepted.ts'
import type { Core } from '../../core/core.ts'
import type { NotedTasks } from '../../core/actions/tools.ts'
import type { SpecChange } from '../services/dataRisk.ts'
import { tellCutOff } from './cutOff.ts'
import { dataGuard } from './dataGuard.ts'
import { actionsHandlers } from './handlers.ts'
import { Operations } from './operations.ts'
import { releasePins } from './pinRelease.ts'
import { pinStore } from '../storage/pinStore.ts'
import { putBackSecondTasks } from './putBack.ts'
import { secondTaskBook } from './secondTaskBook.ts'
import { unfinishedBook, type Unfinished } from './unfinishedBook.ts'

declare module '../../core/actions/accepted.ts' {
  interface ActionTools {
    /**
     * Keeps in mind the replicas that an action changes for its own time, should the program be killed in the middle: what a
     * drain adds, what a migration stops.
     */
    readonly secondTasks: NotedTasks
    /** For an action that knows its changes only once it runs. Errors: `data.atRisk`. */
    readonly guardData?: (changes: readonly SpecChange[]) => Promise<void>
  }
}

interface Parts {
  readonly tools: (connection: ActionTools['connection'], caller?: Caller) => ActionTools
  readonly previewTools: (connection: ActionTools['connection'], caller?: Caller) => ActionTools
  /** Hears of what was cut off. */
  readonly cutOff: (left: readonly Unfinished[]) => void
}

export function openOperations(
  { deps, store, clusters, self, work }: Core,
  { tools, previewTools, cutOff }: Parts,
) {
  const { audit } = store
  const { log } = deps
  const book = secondTaskBook(store.database)
  const unfinished = unfinishedBook(store.database)
  const locations = pinStore(store.database)
  const pins = releasePins({
    store: locations,
    clusters,
    log,
    isChanging: (id, service): boolean => operations.isChanging(id, service),
  })
  const guard = dataGuard({ store: locations, journal: pins.journal, state: (id) => clusters.picture(id) })
  const operations = new Operations({ clusters, audit, log, tools, unfinished, work, guard })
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
    handlers: { actions: actionsHandlers({ clusters, operations, audit, guard, tools: previewTools }) },
    close: () => {
      stopPuttingBack()
      stopTelling()
      return [...operations.close(), ...pins.close()]
    },
  }
}
