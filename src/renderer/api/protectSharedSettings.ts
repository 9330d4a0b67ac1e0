// The demo's pages show settings that all clusters share, such as alert rules. They must not change them.
import type { Client } from '../../shared/contract/index.ts'
import { AppError } from '../../shared/errors.ts'
import type { SavedConnection } from './liveApi.ts'

export const DEMO_SHARED_SETTING = 'The demo cannot change settings that apply to your real clusters'

export function protectSharedSettings(
  client: Client,
  listConnections: () => ReadonlyArray<Pick<SavedConnection, 'connection'>>,
): Client {
  const isDemoOpen = (): boolean =>
    listConnections().some(
      ({ connection: { id, demo } }) => demo && `${location.hash}/`.startsWith(`#/c/${id}/`),
    )
  const protect =
    <Args extends unknown[], Result>(call: (...args: Args) => Promise<Result>) =>
    async (...args: Args): Promise<Result> => {
      if (!isDemoOpen()) return await call(...args)
      throw new AppError('connection.readOnly', `${DEMO_SHARED_SETTING}.`, {
        hint: 'Open one of your own clusters and make the change there.',
      })
    }
  const { alerts, apps, backups, registries, templates, volumes } = client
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
      testChannel: protect(alerts.testChannel),
    },
    apps: { ...apps, saveLogin: protect(apps.saveLogin), forgetLogin: protect(apps.forgetLogin) },
    backups: {
      ...backups,
      saveDestination: protect(backups.saveDestination),
      removeDestination: protect(backups.removeDestination),
    },
    registries: { ...registries, logIn: protect(registries.logIn), logOut: protect(registries.logOut) },
    templates: {
      ...templates,
      addCatalogue: protect(templates.addCatalogue),
      removeCatalogue: protect(templates.removeCatalogue),
    },
    volumes: {
      ...volumes,
      saveProfile: protect(volumes.saveProfile),
      removeProfile: protect(volumes.removeProfile),
    },
  }
}
