// API handlers that preview and run actions and report their progress. They do not check for read-only
// connections, because the `Operations` class does that for every caller.
import type { Caller, Handlers } from '#shared/contract/index.ts'
import { auditEntryResources, type SearchedEntry } from '#shared/model/audit.ts'
import { createActivityMatcher } from '#shared/state/activityText.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { Operations } from './operations.ts'
import type { AuditLog } from '#core/store/auditLog.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { ActionRegistry } from './actionRegistry.ts'
import type { ActionGuard } from './actionGuard.ts'

interface ActionHandlersDeps {
  readonly clusters: Clusters
  readonly operations: Operations
  readonly audit: AuditLog
  readonly actions: Pick<ActionRegistry, 'engineFor'>
  readonly guard: Pick<ActionGuard, 'preview'>
  readonly tools: (connection: ActionTools['connection'], caller: Caller) => ActionTools
}

export function actionsHandlers({
  clusters,
  operations,
  audit,
  actions,
  guard,
  tools,
}: ActionHandlersDeps): Handlers['actions'] {
  return {
    preview: async ({ connectionId, action, undoes }, { signal, caller }) => {
      const warnings =
        undoes === undefined ? [] : await operations.undoGuard.check(undoes, connectionId, signal)
      const engine = await actions.engineFor(action, () => clusters.engine(connectionId, signal))
      const { name } = clusters.connection(connectionId)
      const context = { engine, tools: tools({ id: connectionId, name }, caller), signal }
      const preview = await guard.preview(action, context, undoes !== undefined)
      return { ...preview, consequences: [...preview.consequences, ...warnings] }
    },
    run: ({ connectionId, action, undoes }, { caller }) =>
      operations.run(connectionId, action, caller, undoes),
    detach: async ({ operationId }) => operations.detach(operationId),
    clear: async ({ operationIds }) => operations.clear(operationIds),
    get: async ({ operationId }) => operations.get(operationId),
    watch: (_, { signal }) => operations.watch(signal),
    audit: async ({ search, ...filter }, { caller: { access } }) => {
      const { hasEntry } = createActivityMatcher(search)
      const isInScope = (entry: SearchedEntry) =>
        access?.stacks?.has(entry.connectionId, auditEntryResources(entry)) ?? true
      return audit.list({
        ...filter,
        // Entries that the caller may not see are removed later, so they must not use up the limit.
        ...(access?.clusters && { withShared: false }),
        ...(search
          ? { matches: (each) => hasEntry(each) && isInScope(each) }
          : access?.stacks && { limit: 5000 }),
      })
    },
  }
}
