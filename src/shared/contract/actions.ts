// Previewing, running and tracking changes to a cluster.
import { z } from 'zod'
import { canSeeCluster, type Access } from '../access/access.ts'
import { action, getRequiredAccess, getAffectedResources } from '../actions/index.ts'
import { actionPreview, operation, withoutCommandOutput, type Operation } from '../state/operation.ts'
import { auditEntry, auditEntryResources } from '../model/audit.ts'
import { activitySearch, onConnection } from './cluster.ts'
import { command, query, stream } from './defineMethod.ts'
import { mayOpenTaskTerminal } from './terminals.ts'
import { toStackResources } from '../access/stackScope.ts'

const operationFor = (full: Operation, access: Access): Operation =>
  mayOpenTaskTerminal(access) ? full : withoutCommandOutput(full)

const actionRequest = onConnection.extend({
  action,
  /** The operation that this action undoes or retries. The window runs both on the same side. */
  follows: z.string().optional(),
  /** The operation that this action undoes. The action is refused if its objects have changed since. */
  undoes: z.string().optional(),
})

export const actionsContract = {
  /** Computes the effects of an action from the live state, without changing anything. */
  preview: query(actionRequest, actionPreview, {
    needs: (input) => ({ ...getRequiredAccess([input.action]), role: 'viewer' }),
    // The stack file can contain share passwords, and a viewer cannot save the change anyway.
    show: (preview, { role }) => (role === 'viewer' ? { ...preview, stackFile: undefined } : preview),
    stacks: { about: (input) => getAffectedResources([input.action]), toChange: true },
  }),
  /** Resolves once Docker accepts or rejects the change. The operation continues until the cluster converges. */
  run: command(actionRequest, operation, {
    needs: (input) => getRequiredAccess([input.action]),
    stacks: { about: (input) => getAffectedResources([input.action]) },
  }),
  /** Stops tracking an operation. Changes that Docker has already accepted continue. */
  detach: command(z.object({ operationId: z.string() }), operation, {
    needs: ({ operationId }, find) => find('operation', [operationId]),
    stacks: { about: ({ operationId }) => toStackResources('operation', operationId) },
  }),
  /** Removes finished operations from the operations tray in the UI. */
  clear: command(z.object({ operationIds: z.array(z.string()) }), z.void(), {
    needs: ({ operationIds }, find) => find('operation', operationIds),
    stacks: { about: ({ operationIds }) => toStackResources('operation', ...operationIds) },
  }),
  get: query(z.object({ operationId: z.string() }), operation, {
    needs: ({ operationId }, find) => find('operation', [operationId]),
    show: operationFor,
    stacks: { about: ({ operationId }) => toStackResources('operation', operationId) },
  }),
  /**
   * Emits all operations since Swarmdeck started, then only the operations that change. The client must merge
   * them by ID.
   */
  watch: stream(
    'coalesced',
    z.void(),
    z.object({ reset: z.boolean(), operations: z.array(operation), removed: z.array(z.string()) }),
    {
      clusters: 'none',
      show: (change, access) => ({
        ...change,
        operations: change.operations
          .filter(({ connectionId }) => canSeeCluster(access, connectionId))
          .map((each) => operationFor(each, access)),
      }),
      stacks: {
        show: (change, scope) => ({
          ...change,
          operations: change.operations.filter((each) =>
            scope.has(each.connectionId, getAffectedResources([each.action])),
          ),
        }),
      },
    },
  ),
  audit: query(
    z.object({
      connectionId: z.string().optional(),
      limit: z.number().int().min(1).max(2000).default(200),
      before: z.number().int().optional(),
      until: z.iso.datetime().optional(),
      search: activitySearch,
      /** Adds the entries about settings that all clusters share, such as alert rules and tokens. */
      withShared: z.boolean().optional(),
    }),
    z.array(auditEntry),
    {
      clusters: 'none',
      show: (entries, access) => entries.filter(({ connectionId }) => canSeeCluster(access, connectionId)),
      stacks: {
        show: (entries, scope, { limit }) =>
          entries.filter((each) => scope.has(each.connectionId, auditEntryResources(each))).slice(0, limit),
      },
    },
  ),
}
