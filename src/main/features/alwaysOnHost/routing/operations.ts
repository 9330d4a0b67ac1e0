// Lists the operations and audit entries of both sides, and sends each action to the side that must run it.
import type { Action } from '#shared/actions/index.ts'
import type { Client, HandlerContext } from '#shared/contract/index.ts'
import type { AuditEntry } from '#shared/model/audit.ts'
import type { Operation } from '#shared/state/operation.ts'
import { mergeOperationChanges, type OperationChange } from '../../operations/index.ts'
import { createHostQuery } from './hostQuery.ts'
import { watchBothSides, followHost } from './hostStreams.ts'
import type { DestinationRouter } from './destinationRouter.ts'
import type { Routes, RoutingDeps } from './route.ts'

/** Some actions copy data or pull images before Docker accepts them. */
const ACCEPT_TIMEOUT_MS = 10 * 60_000
const UNRESOLVED_STATES = new Set<Operation['state']>(['failed', 'paused', 'rolledBack', 'stopped'])

export function routeOperations(
  { link, local, hostRules, hostDeploys }: RoutingDeps,
  { routeAction, toWindowAction }: DestinationRouter,
): Routes {
  /** The local connection ID of each operation of the host. Operation IDs are random, so they cannot collide. */
  const onHost = new Map<string, string>()
  const queryAudit = createHostQuery<AuditEntry>(link)

  function toWindowOperation(operation: Operation, connectionId: string): Operation {
    const { id, action, undo, state } = operation
    onHost.set(id, connectionId)
    return {
      ...operation,
      connectionId,
      host: link.name ?? '',
      action: toWindowAction(action),
      undo: undo && toWindowAction(undo),
      // A running operation disables buttons, which must not last as long as the host is away.
      ...(state === 'running' &&
        link.session === null && {
          state: 'detached',
          detail: `${link.name} is unreachable, so the result is unknown`,
          endedAt: new Date().toISOString(),
          undo: null,
        }),
    }
  }

  async function* watch(context: HandlerContext): AsyncGenerator<OperationChange> {
    // The window always has this stream open.
    hostRules.start()
    hostDeploys.start()
    const remote = new Map<string, Operation>()
    const pending: OperationChange[] = []

    const emit = (change: OperationChange): void => {
      pending.push(
        pending.splice(0).reduceRight((newer, older) => mergeOperationChanges(older, newer), change),
      )
    }
    const emitRemote = (ids: readonly string[]): void => {
      const change: OperationChange = { reset: false, operations: [], removed: [] }
      for (const id of new Set(ids)) {
        const operation = remote.get(id)
        const connectionId = operation && link.localId(operation.connectionId)
        if (operation && connectionId) change.operations.push(toWindowOperation(operation, connectionId))
        else change.removed.push(id)
      }
      if (ids.length > 0) emit(change)
    }
    const open = (signal: AbortSignal) => local.actions.watch(undefined, { ...context, signal })
    const onLocal = (change: OperationChange): void => {
      emit(change)
      if (change.reset) emitRemote([...remote.keys()])
    }

    function subscribe(notify: () => void, signal: AbortSignal): () => void {
      followHost(
        link,
        { signal, remote: (client, _, stop) => client.actions.watch(undefined, { signal: stop }) },
        (change) => {
          const { reset, operations, removed } = change ?? { reset: true, operations: [], removed: [] }
          // The host has been running for weeks. Its earlier successes are in the audit log.
          // A rule that has failed every night is listed once.
          const latest = new Set(
            new Map(
              operations.map((each) => [`${each.connectionId} ${each.title} ${each.state}`, each.id]),
            ).values(),
          )
          const isUnresolved = ({ id, state }: Operation): boolean =>
            state === 'running' || (UNRESOLVED_STATES.has(state) && latest.has(id))
          const shown = operations.filter(
            (each) =>
              onHost.has(each.id) || (each.supersededBy === undefined && (!reset || isUnresolved(each))),
          )
          const gone = reset ? [...remote.keys()] : removed
          for (const id of gone) remote.delete(id)
          for (const each of shown) remote.set(each.id, each)
          emitRemote([...gone, ...shown.map(({ id }) => id)])
          notify()
        },
      )
      return link.onChange(() => {
        emitRemote([...remote.keys()])
        notify()
      })
    }

    for await (const _ of watchBothSides({ local: open, onLocal, subscribe }, context.signal))
      yield* pending.splice(0)
  }

  const findHostAction = async (
    {
      connectionId,
      action,
      follows = '',
    }: {
      connectionId: string
      action: Action
      follows?: string | undefined
    },
    { signal }: HandlerContext,
  ): Promise<Action | null> =>
    (await routeAction(connectionId, action, signal)) ?? (onHost.has(follows) ? action : null)

  return {
    actions: {
      watch: (_, context) => ({ [Symbol.asyncIterator]: () => watch(context), merge: mergeOperationChanges }),
      preview: async (input, context) => {
        const action = await findHostAction(input, context)
        if (action === null) return local.actions.preview(input, context)
        return link.call(
          input.connectionId,
          (client, connectionId) => client.actions.preview({ connectionId, action, undoes: input.undoes }),
          context,
        )
      },
      run: async (input, context) => {
        const action = await findHostAction(input, context)
        if (action === null) return local.actions.run(input, context)
        link.assertWritable(input.connectionId)
        const operation = await link.call(
          input.connectionId,
          (client, connectionId) => client.actions.run({ connectionId, action, undoes: input.undoes }),
          {
            timeoutMs: ACCEPT_TIMEOUT_MS,
          },
        )
        return toWindowOperation(operation, input.connectionId)
      },
      get: async (input, context) => {
        const connectionId = onHost.get(input.operationId)
        if (connectionId === undefined) return local.actions.get(input, context)
        return toWindowOperation(
          await link.use(({ client }) => client.actions.get(input), context),
          connectionId,
        )
      },
      detach: async (input, context) => {
        const connectionId = onHost.get(input.operationId)
        if (connectionId === undefined) return local.actions.detach(input, context)
        link.assertWritable(connectionId)
        return toWindowOperation(
          await link.use(({ client }) => client.actions.detach(input), context),
          connectionId,
        )
      },
      clear: async ({ operationIds: all }, context) => {
        await local.actions.clear({ operationIds: all.filter((id) => !onHost.has(id)) }, context)
        const operationIds = all.filter((id) => onHost.has(id))
        if (operationIds.length > 0)
          await link.use(({ client }) => client.actions.clear({ operationIds }), context)
      },
      audit: async (input, context) => {
        const here = await local.actions.audit(input, context)
        const connectionId = input.connectionId && link.remoteId(input.connectionId)
        // `before` is a position in this computer's log.
        if (link.name === null || connectionId === null || input.before !== undefined) return here
        // The host does not know that its rows end with its name.
        const search = input.search
          ?.split(/\s+/)
          .filter((word) => !`on ${link.name}`.includes(word))
          .join(' ')
        const read = (client: Client) => client.actions.audit({ ...input, connectionId, search })
        const entries = await (search || input.until
          ? link.use(({ client }) => read(client), context).catch(() => [])
          : queryAudit(`${connectionId} ${input.limit} ${input.withShared}`, read))
        const localIds = new Map(link.clusters().map(({ remoteId, localId }) => [remoteId, localId]))
        const there = entries.flatMap((entry) => {
          const localId = entry.connectionId === null ? null : localIds.get(entry.connectionId)
          return localId === undefined
            ? []
            : { ...entry, id: -entry.id, connectionId: localId, host: link.name ?? '' }
        })
        return [...here, ...there].sort((a, b) => b.at.localeCompare(a.at)).slice(0, input.limit)
      },
    },
  }
}
