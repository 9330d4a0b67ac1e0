// Lists the backups of both sides, and reads each backup on a side that has its destination.
import type { Client, HandlerContext } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { BackupOverview, DataWithBackups } from '#shared/storage/backupOverview.ts'
import type { DefinitionSummary } from '#shared/storage/clusterDefinitionManifest.ts'
import type { DestinationRouter } from './destinationRouter.ts'
import { mergeOverviews, mergeStored } from './mergeBackups.ts'
import type { Routes, RoutingDeps } from './route.ts'

/** Long enough for the pull of restic's image, and for the first listing of a large bucket. */
const READ_TIMEOUT_MS = 10 * 60_000

export function routeBackups({ core, link, local }: RoutingDeps, router: DestinationRouter): Routes {
  /** The host's last responses, by its connection ID. */
  const lastRows = new Map<string | null, readonly DataWithBackups[]>()
  const lastDefinitions = new Map<string | null, readonly DefinitionSummary[]>()
  const onHost = <T>(
    connectionId: string,
    { signal }: HandlerContext,
    task: (client: Client, remoteId: string) => Promise<T>,
  ) => link.call(connectionId, task, { signal, timeoutMs: READ_TIMEOUT_MS })

  /** Returns whether the host responded. */
  async function tryOnHost(...request: Parameters<typeof onHost<void>>): Promise<boolean> {
    const [connectionId, { signal }] = request
    await link.settled(signal)
    return (
      link.status(connectionId).state === 'connected' &&
      onHost(...request).then(
        () => true,
        () => false,
      )
    )
  }

  async function describeSide(connectionId: string, isCurrent: boolean) {
    const all = await router.readCached()
    const directory =
      link.remoteId(connectionId) === null ? all.map((each) => ({ ...each, remote: undefined })) : all
    return { host: link.status(connectionId).name, directory, isCurrent }
  }

  return {
    backups: {
      async *read(input, context) {
        const { connectionId } = input
        const hasHost = () => link.status(connectionId).state !== 'none'
        if (!hasHost()) {
          yield* local.backups.read(input, context)
          return
        }
        let isCurrent = false
        const reading = tryOnHost(connectionId, context, async (client, remoteId) => {
          for await (const { data, destinations, ended } of client.backups.read({ connectionId: remoteId })) {
            if (!ended) continue
            // Like the local list, leave out the backups of this computer's other clusters.
            const saved = new Set(core.clusters.all().flatMap(({ swarmId }) => swarmId ?? []))
            lastRows.set(
              remoteId,
              data.filter(({ otherSwarmId = '' }) => !saved.has(otherSwarmId)),
            )
            router.remember(destinations)
            isCurrent = true
          }
        })
        const merge = async (overview: BackupOverview) => {
          const side = await describeSide(connectionId, isCurrent)
          return hasHost()
            ? mergeOverviews(overview, lastRows.get(link.remoteId(connectionId)) ?? [], side)
            : overview
        }
        for await (const overview of local.backups.read(input, context)) {
          yield await merge({ ...overview, ended: false })
          if (overview.ended) yield await reading.then(() => merge(overview))
        }
      },
      definitions: async (input, context) => {
        const { connectionId, destination } = input
        const readHere = () => local.backups.definitions(input, context)
        if (link.remoteId(connectionId) === null) return readHere()
        if (destination !== undefined) {
          const name = await router.route(connectionId, destination, context.signal)
          if (name === null) return readHere()
          const found = await onHost(connectionId, context, (client, id) =>
            client.backups.definitions({ connectionId: id, destination: name }),
          )
          return found.map((each) => ({ ...each, destination }))
        }
        const [here, isCurrent] = await Promise.all([
          readHere(),
          tryOnHost(connectionId, context, async (client, id) => {
            lastDefinitions.set(id, await client.backups.definitions({ connectionId: id }))
            router.remember(await client.backups.destinations({}))
          }),
        ])
        return mergeStored(
          here,
          lastDefinitions.get(link.remoteId(connectionId)) ?? [],
          await describeSide(connectionId, isCurrent),
        )
      },
      files: async (input, context) => {
        const destination = await router.route(input.connectionId, input.destination, context.signal)
        if (destination === null) return local.backups.files(input, context)
        link.assertWritable(input.connectionId)
        return onHost(input.connectionId, context, (client, connectionId) =>
          client.backups.files({ ...input, connectionId, destination }),
        )
      },
      async *download(input, context) {
        const destination = await router.route(input.connectionId, input.destination, context.signal)
        if (destination === null) {
          yield* local.backups.download(input, context)
          return
        }
        link.assertWritable(input.connectionId)
        // A download has no deadline. It ends with the session if the host falls silent.
        yield* await onHost(input.connectionId, context, async (client, connectionId) => {
          const { remote = { client }, signal = context.signal } = link.session ?? {}
          return remote.client.backups.download(
            { ...input, connectionId, destination },
            { signal: AbortSignal.any([signal, context.signal]) },
          )
        })
      },
      previewRetention: async (input, context) => {
        const destination = await router.route(input.connectionId, input.action.destination, context.signal)
        if (destination === null) return local.backups.previewRetention(input, context)
        return onHost(input.connectionId, context, (client, connectionId) =>
          client.backups.previewRetention({
            ...input,
            connectionId,
            action: { ...input.action, destination },
          }),
        )
      },
      acceptSize: async (input, context) => {
        const isOnHost = lastRows
          .get(link.remoteId(input.connectionId))
          ?.some(
            ({ dataId, cluster, copies }) =>
              dataId === input.dataId && cluster === null && copies.some(({ undersized }) => undersized),
          )
        if (isOnHost !== true) return local.backups.acceptSize(input, context)
        link.assertWritable(input.connectionId)
        await onHost(input.connectionId, context, (client, connectionId) =>
          client.backups.acceptSize({ ...input, connectionId }),
        )
        await local.backups.acceptSize(input, context).catch((error: unknown) => {
          if (!(error instanceof AppError) || error.code !== 'backup.notFound') throw error
        })
      },
    },
    rebuild: {
      propose: async (input, context) => {
        const request = { kind: 'cluster.rebuild', scope: input.scope, nodes: {}, secrets: {} } as const
        const action = await router.routeAction(input.connectionId, request, context.signal)
        if (action?.kind !== request.kind) return local.rebuild.propose(input, context)
        return onHost(input.connectionId, context, (client, connectionId) =>
          client.rebuild.propose({ connectionId, scope: action.scope }),
        )
      },
    },
  }
}
