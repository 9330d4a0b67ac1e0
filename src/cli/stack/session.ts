// Starts Swarmdeck for a single CLI command and shuts it down afterward. No background jobs run.
import type { CoreBase } from '#core/coreBase.ts'
import type { AppDeps } from '#core/deps.ts'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { identifyCaller } from './identifyCaller.ts'
import { clusterNotFoundError } from './openTarget.ts'
import type { Options } from './options.ts'
import type { TargetTerminal, Terminal } from './terminal.ts'

/** The session of `ps`, `logs`, `exec` and `status`. */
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

async function startReader(deps: AppDeps, base: CoreBase, caller: Caller) {
  const { createReaderApp, readerContract } = await import('../../main/readerApp.ts')
  const { handlers, createTaskRunner, findContainerFiles, close } = await createReaderApp(deps, base)
  const client = localClient(readerContract, handlers, caller)
  return { client, runInTask: createTaskRunner(caller), findContainerFiles, close }
}

async function startApp(deps: AppDeps, base: CoreBase, caller: Caller) {
  const { contract } = await import('#shared/contract/index.ts')
  const app = await (await import('../../main/app.ts')).createApp(deps, base)
  return {
    client: localClient(contract, app.handlers, caller),
    runInTask: app.createTaskRunner(caller),
    withOneOffTask: app.createOneOffRunner(caller),
    findContainerFiles: app.findContainerFiles,
    close: () => app.close(),
  }
}

/** A saved cluster's backups and moves affect its health, and only the whole app knows them. */
export const withReaderSession = <T>(
  options: Options,
  terminal: TargetTerminal,
  work: (session: ReaderSession) => Promise<T>,
) =>
  withBackend(
    options.cluster === undefined || options.verb === 'logs' ? startReader : startApp,
    options,
    terminal,
    work,
  )

export const withSession = <T>(
  options: Options,
  terminal: TargetTerminal,
  work: (session: Session) => Promise<T>,
) => withBackend(startApp, options, terminal, work)

async function withBackend<Backend extends Pick<ReaderSession, 'client' | 'close'>, T>(
  start: (deps: AppDeps, base: CoreBase, caller: Caller) => Promise<Backend>,
  options: Options,
  terminal: TargetTerminal,
  work: (session: Backend & SessionContext) => Promise<T>,
): Promise<T> {
  const { deps, base, name } = await terminal.target
  let backend: Backend | undefined
  let timeout: AbortSignal | undefined
  const startDeadline = () => {
    timeout = AbortSignal.timeout(options.timeoutMs)
    return AbortSignal.any([terminal.interrupt, timeout])
  }
  try {
    const commandDeps: AppDeps = {
      ...deps,
      onlyStack: options.verb === 'status' ? undefined : options.stack || undefined,
      sendsRegistryAuth: options.withRegistryAuth,
      ...(!options.detach && { siteChecks: {} }),
    }
    backend = await start(commandDeps, base, identifyCaller(deps.user, terminal.env))
    const { id, address } = findCluster(name, await backend.client.connections.list())
    const early = base.earlyConnections.get(id)?.state
    // A request would connect again. A saved cluster may have another manager.
    if (early?.state === 'failed' && options.cluster === undefined) throw AppError.fromData(early.error)
    return await work({ ...backend, connectionId: id, address, options, terminal, startDeadline })
  } catch (error) {
    if (!(error instanceof AppError)) throw error
    if (error.code === 'cancelled' && timeout?.aborted && !terminal.interrupt.aborted)
      throw new AppError('timeout', 'The cluster did not respond in time.', {
        hint: 'Check the connection, or increase --timeout.',
      })
    throw withConnectionHint(error, options.cluster !== undefined)
  } finally {
    terminal.err(...((await backend?.close())?.unfinished ?? []))
  }
}

function findCluster(cluster: string, saved: readonly Connection[]): Connection {
  const found = saved.find(({ name }) => name === cluster)
  if (found === undefined) throw clusterNotFoundError(cluster, saved)
  if (found.secrets === 'missing')
    throw new AppError('ssh.secretNeeded', `${found.name} needs an SSH password.`)
  return found
}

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
