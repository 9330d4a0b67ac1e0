// Starts Swarmdeck for a single CLI command and shuts it down afterward. No background jobs run.
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import type { AppDeps } from '../../main/core/deps.ts'
import { defaultDataDir } from '../../main/core/platform/dataDir.ts'
import { osUser } from '../../main/core/platform/osUser.ts'
import { sessionSecrets } from '../../main/core/store/keychain.ts'
import { keyFileSecrets } from '../../main/core/store/keyFile.ts'
import { version } from '../../main/core/version.ts'
import type { Caller } from '../../shared/contract/index.ts'
import { AppError } from '../../shared/errors.ts'
import type { Connection } from '../../shared/model/connection.ts'
import { localClient } from '../../shared/rpc/localClient.ts'
import { errorMessage } from '../../shared/util/errorMessage.ts'
import { findEndpoint } from './findEndpoint.ts'
import { identifyCaller } from './identifyCaller.ts'
import type { Options } from './options.ts'
import { readInputFile } from './readStackFiles.ts'
import type { Terminal } from './terminal.ts'

/** What a command that changes nothing in the swarm needs. */
export interface ReaderSession extends Awaited<ReturnType<typeof startReader>>, SessionContext {}

export interface Session extends Awaited<ReturnType<typeof startApp>>, SessionContext {
  /** The notes of the project's last revision. */
  readonly seenNotes?: readonly string[] | undefined
}

interface SessionContext {
  readonly connectionId: string
  readonly address: string
  readonly options: Options
  readonly terminal: Terminal
  /** Returns a signal that aborts after `--timeout`, or on Ctrl+C. */
  readonly startDeadline: () => AbortSignal
}

async function startReader(deps: AppDeps, caller: Caller) {
  const { createReaderApp, readerContract } = await import('../../main/readerApp.ts')
  const { handlers, createTaskRunner, findContainerFiles, close } = await createReaderApp(deps)
  const client = localClient(readerContract, handlers, caller)
  return { client, runInTask: createTaskRunner(caller), findContainerFiles, close }
}

async function startApp(deps: AppDeps, caller: Caller) {
  const { contract } = await import('../../shared/contract/index.ts')
  const app = await (await import('../../main/app.ts')).createApp(deps)
  return {
    client: localClient(contract, app.handlers, caller),
    runInTask: app.createTaskRunner(caller),
    withOneOffTask: app.createOneOffRunner(caller),
    findContainerFiles: app.findContainerFiles,
    close: () => app.close(),
  }
}

export const withReaderSession = <T>(
  options: Options,
  terminal: Terminal,
  work: (session: ReaderSession) => Promise<T>,
) => withBackend(startReader, options, terminal, work)

export const withSession = <T>(
  options: Options,
  terminal: Terminal,
  work: (session: Session) => Promise<T>,
) => withBackend(startApp, options, terminal, work)

async function withBackend<Backend extends Pick<ReaderSession, 'client' | 'close'>, T>(
  start: (deps: AppDeps, caller: Caller) => Promise<Backend>,
  options: Options,
  terminal: Terminal,
  work: (session: Backend & SessionContext) => Promise<T>,
): Promise<T> {
  const { env, homeDir, cwd } = terminal
  const { platform } = process
  const endpoint = options.cluster === undefined ? await findEndpoint(options, terminal) : null
  const tempDir = endpoint && mkdtempSync(join(tmpdir(), 'swarmdeck-command-'))
  const dataDir = tempDir ?? resolve(cwd, options.dataDir ?? defaultDataDir({ platform, homeDir, env }))
  if (!existsSync(dataDir)) throw clusterNotFoundError(options, [])
  const user = osUser(env)
  let backend: Backend | undefined
  let timeout: AbortSignal | undefined
  const startDeadline = () => {
    timeout = AbortSignal.timeout(options.timeoutMs)
    return AbortSignal.any([terminal.interrupt, timeout])
  }
  try {
    const deps: AppDeps = {
      host: 'browser',
      version,
      dataDir,
      homeDir,
      env,
      platform,
      user,
      secrets: await openCliSecretStore(options, cwd),
      log: (level, message) => {
        if (level === 'error') terminal.err(`Warning: ${message}.`)
      },
      isOneShot: true,
      onlyStack: options.verb === 'status' ? undefined : options.stack || undefined,
      sendsRegistryAuth: options.withRegistryAuth,
      ...(!options.detach && { siteChecks: {} }),
    }
    backend = await start(deps, identifyCaller(user, env))
    const { client } = backend
    const { id, address } = endpoint
      ? await client.connections.add({ name: 'the cluster', endpoint })
      : findCluster(options, await client.connections.list())
    return await work({ ...backend, connectionId: id, address, options, terminal, startDeadline })
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    if (error.code === 'cancelled' && timeout?.aborted && !terminal.interrupt.aborted)
      throw new AppError('timeout', 'The cluster did not respond in time.', {
        hint: 'Check the connection, or increase --timeout.',
      })
    throw withConnectionHint(error, endpoint === null)
  } finally {
    terminal.err(...((await backend?.close())?.unfinished ?? []))
    if (tempDir !== null) rmSync(tempDir, { recursive: true, force: true })
  }
}

async function openCliSecretStore({ keyFile }: Options, cwd: string) {
  if (keyFile === undefined) return sessionSecrets('The command line cannot use the system keychain.')
  const key = await readInputFile(resolve(cwd, keyFile))
  try {
    return keyFileSecrets(key.toString().trim())
  } catch (error) {
    throw new AppError('input.invalid', `${keyFile} ${errorMessage(error)}.`, { hint: '' })
  }
}

function findCluster(options: Options, saved: readonly Connection[]): Connection {
  const found = saved.find(({ name }) => name === options.cluster)
  if (found === undefined) throw clusterNotFoundError(options, saved)
  if (found.secrets === 'missing')
    throw new AppError('ssh.secretNeeded', `${found.name} needs an SSH password.`)
  return found
}

const clusterNotFoundError = ({ cluster }: Options, saved: readonly Connection[]): AppError =>
  new AppError('connection.notFound', `There is no saved cluster named ${cluster}.`, {
    hint:
      saved.length === 0
        ? 'Select the data folder with --data, or connect with -H.'
        : `Saved clusters: ${saved.map(({ name }) => name).join(', ')}.`,
  })

/** Replaces the hints that depend on whether the cluster is saved in Swarmdeck. */
function withConnectionHint(error: AppError, isSaved: boolean): AppError {
  const withHint = (hint: string) => AppError.fromData({ ...error.toData(), hint })
  // `--host-key` names only the manager's key.
  if (error.code === 'ssh.hostKeyUnknown' && error.details?.['node'] !== undefined)
    return withHint(
      'Verify the fingerprint, then add the key to ~/.ssh/known_hosts, for example by logging in to that address with ssh.',
    )
  if (error.code === 'ssh.hostKeyUnknown')
    return withHint(
      `Verify the fingerprint, then ${isSaved ? 'trust it in Swarmdeck' : 'pass it with --host-key'} or add the key to ~/.ssh/known_hosts.${isSaved ? '' : ' If you have trusted it in Swarmdeck, pass --cluster NAME instead.'}`,
    )
  if (error.code === 'ssh.secretNeeded' || error.code === 'ssh.passphraseNeeded')
    return withHint(
      isSaved
        ? 'The command line cannot read credentials that the desktop app saved in the keychain. Load a key with ssh-add and switch the connection to the SSH agent, or connect with -H. If you saved the credentials while running swarmdeck serve, pass the same --key-file.'
        : 'Load the key into the SSH agent with ssh-add.',
    )
  if (error.code === 'connection.notConnected' && isSaved)
    return withHint('Connect the cluster in Swarmdeck, or use -H.')
  return error
}
