// Lists, saves and removes backup destinations on both sides. A bucket or SSH host is also saved on this computer, so
// that its backups can be restored if the host is lost.
import { AppError } from '#shared/errors.ts'
import type { BackupDestination } from '#shared/model/data/backupDestination.ts'
import { asAppError } from '#shared/rpc/dispatch.ts'
import { listDestinationLogins } from '../authorizeHost.ts'
import { addDestination, withHostKeyTrust } from '../grantHostAccess.ts'
import { revokeDestinationAccess } from '../nodeAccess/revokeDestinationAccess.ts'
import { isInterruption } from '../remoteHost.ts'
import { toWindowName } from './destinationDirectory.ts'
import type { DestinationRouter } from './destinationRouter.ts'
import { mergeDestinations } from './mergeBackups.ts'
import type { Routes, RoutingDeps } from './route.ts'

export function routeDestinations({ core, link, local }: RoutingDeps, router: DestinationRouter): Routes {
  const find = async (name: string, signal: AbortSignal) =>
    link.name === null ? undefined : (await router.read(signal)).find((each) => each.name === name)
  /** Call it before the destination changes, because the logins need its saved credentials. */
  const listLogins = async (destination: Pick<BackupDestination, 'name' | 'place'> | undefined) =>
    destination === undefined ? [] : listDestinationLogins(destination, core)
  return {
    backups: {
      destinations: async (input, context) => {
        if (link.remoteId(input?.connectionId ?? '') === null)
          return local.backups.destinations(input, context)
        const directory = await router.read(context.signal)
        return mergeDestinations({ directory, host: link.name ?? '', isCurrent: link.session !== null })
      },
      saveDestination: async ({ hostOf, ...draft }, context) => {
        const { signal } = context
        const entry = draft.isNew ? undefined : await find(draft.name, signal)
        const remoteName = entry?.remote?.name
        const isRecovery =
          draft.requireBackups === true && entry?.local !== undefined && link.session === null
        if (isRecovery || (hostOf === undefined && remoteName === undefined))
          return local.backups.saveDestination(draft, context)
        return link.use(
          async (remote) => {
            if (
              entry === undefined ? draft.isNew && draft.place.kind === 'folder' : entry.local === undefined
            ) {
              const save = () =>
                remote.client.backups.saveDestination({ ...draft, name: remoteName ?? draft.name })
              const saved = await withHostKeyTrust(save, remote, core)
              return { ...saved, name: toWindowName(await router.read(signal), saved.name, remote.name) }
            }
            const previous = await listLogins(entry?.remote && entry.local)
            const destination = await local.backups.saveDestination(draft, context)
            const logins = await listLogins(destination)
            try {
              if (remoteName === undefined) await router.copyToHost([destination.name], signal)
              else await addDestination({ destination, state: 'found', remoteName }, remote, core, signal)
            } catch (cause) {
              if (draft.isNew) await local.backups.removeDestination({ name: destination.name }, context)
              if (isInterruption(cause)) throw cause
              // The reason for the refusal matters more than a failed cleanup.
              await revokeDestinationAccess(remote, logins, 'removed', signal).catch(() => {})
              throw new AppError(
                'backup.destinationRefused',
                `This computer can use the destination, but ${remote.name} cannot: ${asAppError(cause, remote.name).message}`,
                {
                  hint: draft.isNew
                    ? `Give ${remote.name} access to it, or select “This computer”.`
                    : `The change was saved only on this computer. ${remote.name} keeps its previous settings.`,
                  cause,
                },
              )
            }
            const replaced = previous.filter((old) => !logins.some(({ address }) => address === old.address))
            await revokeDestinationAccess(remote, replaced, 'saved', signal)
            return destination
          },
          { signal },
        )
      },
      removeDestination: async ({ name }, context) => {
        const entry = await find(name, context.signal)
        const remote = entry?.remote
        const logins = await listLogins(remote && entry?.local)
        if (remote !== undefined)
          await link.use(({ client }) => client.backups.removeDestination({ name: remote.name }), context)
        try {
          if (logins.length > 0)
            await link.use(
              (host) => revokeDestinationAccess(host, logins, 'removed', context.signal),
              context,
            )
        } finally {
          if (remote === undefined || entry?.local !== undefined)
            await local.backups.removeDestination({ name }, context)
        }
      },
    },
  }
}
