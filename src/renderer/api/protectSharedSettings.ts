// The demo's pages show settings that all clusters share, such as alert rules. They must not change them, or
// contact a Git server. These requests name no cluster, so only the window knows that they come from the demo.
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { DEMO_IS_OFFLINE } from '#shared/swarm/demoNode.ts'
import { cleanTypedPath, isAbsoluteLocalPath } from '#shared/text/localPath.ts'
import type { SavedConnection } from './liveApi.ts'

export const DEMO_SHARED_SETTING = 'The demo cannot change settings that apply to your real clusters'

type ListConnections = () => ReadonlyArray<Pick<SavedConnection, 'connection'>>

export const isDemoOpen = (listConnections: ListConnections): boolean =>
  listConnections().some(
    ({ connection: { id, demo } }) => demo && `${location.hash}/`.startsWith(`#/c/${id}/`),
  )

export function protectSharedSettings(client: Client, listConnections: ListConnections): Client {
  const localOnly =
    <Input, Rest extends unknown[], Result>(
      call: (input: Input, ...rest: Rest) => Promise<Result>,
      getUrl: (input: Input) => string | null,
    ) =>
    async (input: Input, ...rest: Rest): Promise<Result> => {
      const url = getUrl(input)
      if (url === null || isAbsoluteLocalPath(cleanTypedPath(url)) || !isDemoOpen(listConnections))
        return await call(input, ...rest)
      throw new AppError('connection.readOnly', `${DEMO_IS_OFFLINE}.`, {
        hint: 'Enter the path of a repository on this computer, or open one of your own clusters.',
      })
    }
  const protect =
    <Args extends unknown[], Result>(call: (...args: Args) => Promise<Result>) =>
    async (...args: Args): Promise<Result> => {
      if (!isDemoOpen(listConnections)) return await call(...args)
      throw new AppError('connection.readOnly', `${DEMO_SHARED_SETTING}.`, {
        hint: 'Open one of your own clusters and make the change there.',
      })
    }
  const { alerts, apps, backups, builds, registries, stacks, templates, volumes } = client
  return {
    ...client,
    alerts: {
      ...alerts,
      saveRule: protect(alerts.saveRule),
      removeRule: protect(alerts.removeRule),
      addChannel: protect(alerts.addChannel),
      changeChannel: protect(alerts.changeChannel),
      removeChannel: protect(alerts.removeChannel),
      setQuietHours: protect(alerts.setQuietHours),
      findTelegramChats: protect(alerts.findTelegramChats),
      testChannel: protect(alerts.testChannel),
    },
    apps: {
      ...apps,
      saveLogin: protect(apps.saveLogin),
      forgetLogin: protect(apps.forgetLogin),
      refs: localOnly(apps.refs, ({ url }) => url),
      look: localOnly(apps.look, ({ url }) => url),
    },
    builds: {
      ...builds,
      hold: localOnly(builds.hold, ({ origin }) => (origin.kind === 'git' ? origin.url : null)),
    },
    stacks: { ...stacks, readGit: localOnly(stacks.readGit, ({ url }) => url) },
    backups: {
      ...backups,
      saveDestination: protect(backups.saveDestination),
      removeDestination: protect(backups.removeDestination),
    },
    registries: { ...registries, logIn: protect(registries.logIn), logOut: protect(registries.logOut) },
    templates: {
      ...templates,
      addCatalogue: protect(templates.addCatalogue),
      refreshCatalogue: protect(templates.refreshCatalogue),
      removeCatalogue: protect(templates.removeCatalogue),
    },
    volumes: {
      ...volumes,
      saveProfile: protect(volumes.saveProfile),
      removeProfile: protect(volumes.removeProfile),
    },
  }
}
