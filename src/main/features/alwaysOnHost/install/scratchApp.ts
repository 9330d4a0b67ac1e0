// A second Swarmdeck in this process, on a temporary data folder. It runs no rules and connects to nothing. An empty one
// stands for a host that is not installed yet, and an uninstall opens the host's database in one.
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Client } from '#shared/contract/index.ts'
import type { AppDeps, SecretStore } from '#core/deps.ts'
import type { AccessDeps } from '../authorizeHost.ts'
import { resolveDestinations } from '../grantHostAccess.ts'
import type { RemoteHost } from '../remoteHost.ts'
import type { TransferSource } from './returnRules.ts'

export type CreateApp = (
  deps: AppDeps,
) => Promise<{ transferSource(): TransferSource; close(): Promise<unknown> }>

export interface ScratchApp {
  readonly source: TransferSource
  close(): Promise<void>
}

/** @param fill writes the files of the data folder before it is opened */
export type OpenScratchApp = (
  secrets: SecretStore,
  fill?: (dataDir: string) => Promise<void>,
) => Promise<ScratchApp>

const FOLDER_PREFIX = 'swarmdeck.scratch-'

export function scratchApps(deps: AppDeps, createApp: CreateApp): OpenScratchApp {
  const { version, platform, user, log } = deps
  const remove = (folder: string) => rm(folder, { recursive: true, force: true, maxRetries: 3 })
  const removeLeftovers = async (): Promise<void> => {
    for (const name of await readdir(deps.dataDir))
      if (name.startsWith(FOLDER_PREFIX)) await remove(join(deps.dataDir, name))
  }
  let cleaned: Promise<void> | undefined
  return async (secrets, fill) => {
    await (cleaned ??= removeLeftovers().catch(() => {}))
    const homeDir = await mkdtemp(join(deps.dataDir, FOLDER_PREFIX))
    const dataDir = join(homeDir, 'data')
    try {
      await mkdir(dataDir, { mode: 0o700 })
      await fill?.(dataDir)
      const options = { version, platform, user, log, secrets, dataDir, homeDir }
      const app = await createApp({ ...options, host: 'browser', env: {}, isOneShot: true })
      return { source: app.transferSource(), close: () => app.close().then(() => remove(homeDir)) }
    } catch (error) {
      await remove(homeDir)
      throw error
    }
  }
}

/**
 * Lets an app in this process be the target of a move. SSH aliases in its destinations are resolved, as they would be
 * on a real host.
 */
export const asRemoteHost = (client: Client, name: string, deps: AccessDeps): RemoteHost => ({
  name,
  account: '',
  key: null,
  uiUrl: '',
  client: {
    ...client,
    backups: {
      ...client.backups,
      destinations: async () =>
        (await resolveDestinations(client, deps)).map(({ destination, resolved }) => ({
          ...destination,
          place: resolved,
        })),
    },
  },
  close: () => {},
})
