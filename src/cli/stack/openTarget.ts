// Opens a command's data folder, and starts connecting to its cluster. Each import here delays the login.
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { openCoreBase, type CoreBase } from '#core/coreBase.ts'
import type { AppDeps } from '#core/deps.ts'
import { defaultDataDir } from '#core/platform/dataDir.ts'
import { osUser } from '#core/platform/osUser.ts'
import { ConnectionList } from '#core/state/connectionList.ts'
import { sessionSecrets } from '#core/store/keychain.ts'
import { keyFileSecrets } from '#core/store/keyFile.ts'
import { version } from '#core/version.ts'
import { AppError } from '#shared/errors.ts'
import { connectionDraft } from '#shared/model/connection.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { findEndpoint } from './findEndpoint.ts'
import type { TargetFlags } from './readFlags.ts'
import type { Terminal } from './terminal.ts'

export interface Target {
  readonly deps: AppDeps
  readonly base: CoreBase
  /** The name of the connection in the data folder. */
  readonly name: string
  readonly close: () => Promise<void>
}

export async function openTarget(flags: TargetFlags, terminal: Terminal): Promise<Target> {
  const { env, homeDir, cwd } = terminal
  const { platform } = process
  const { cluster, cluster: name = 'the cluster' } = flags
  const draft =
    cluster === undefined && connectionDraft.parse({ name, endpoint: await findEndpoint(flags, terminal) })
  const secrets = await openCliSecretStore(flags, cwd)
  const dataDir = draft
    ? mkdtempSync(join(tmpdir(), 'swarmdeck-command-'))
    : resolve(cwd, flags.dataDir ?? defaultDataDir({ platform, homeDir, env }))
  if (!existsSync(dataDir)) throw clusterNotFoundError(name, [])
  const removeTempDir = () => draft && rmSync(dataDir, { recursive: true, force: true })
  const deps: AppDeps = {
    host: 'browser',
    version,
    dataDir,
    homeDir,
    env,
    platform,
    user: osUser(env),
    secrets,
    log: (level, message) => {
      if (level === 'error') terminal.err(`Warning: ${message}.`)
    },
    isOneShot: true,
  }
  const base = await openCoreBase(deps, async (store) => {
    const list = new ConnectionList(store)
    return (draft ? await list.add(draft) : list.all().find((each) => each.name === name))?.id
  }).catch((error: unknown) => {
    removeTempDir()
    throw error
  })
  const close = async (): Promise<void> => {
    await base.close()
    removeTempDir()
  }
  return { deps, base, name, close }
}

async function openCliSecretStore({ keyFile }: TargetFlags, cwd: string) {
  if (keyFile === undefined) return sessionSecrets('The command line cannot use the system keychain.')
  const { readInputFile } = await import('./readStackFiles.ts')
  const key = await readInputFile(resolve(cwd, keyFile))
  try {
    return keyFileSecrets(key.toString().trim())
  } catch (error) {
    throw new AppError('input.invalid', `${keyFile} ${errorMessage(error)}.`, { hint: '' })
  }
}

export const clusterNotFoundError = (
  cluster: string,
  saved: ReadonlyArray<{ readonly name: string }>,
): AppError =>
  new AppError('connection.notFound', `There is no saved cluster named ${cluster}.`, {
    hint:
      saved.length === 0
        ? 'Select the data folder with --data, or connect with -H.'
        : `Saved clusters: ${saved.map(({ name }) => name).join(', ')}.`,
  })
