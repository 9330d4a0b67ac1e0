// The part of the core that a connection needs. The desktop app and commands open it before the rest of the backend has loaded.
import net from 'node:net'
import { setTimeout } from 'node:timers/promises'
import { hasTourSize } from '../../demo/tour.ts'
import { waitAtMost } from '#shared/util/withTimeout.ts'
import type { AppDeps } from './deps.ts'
import { EngineConnection } from './docker/connection/connection.ts'
import type { TransportDeps } from './dockerEndpoints/transportDeps.ts'
import { isFailedLogin } from './jobs/retryPolicy.ts'
import { WakeDetector } from './jobs/wakeDetector.ts'
import { findSavedFingerprints } from './ssh/savedFingerprints.ts'
import { getSshPool } from './ssh/sshPool.ts'
import { openStore, type Store } from './store/store.ts'

/** The timeout of `ssh -G`, which loading must not delay. */
const MAX_START_MS = 5000
/** Well below the shortest timeout of a login. */
const MAX_LOAD_MS = 3000
/** Enough to read a response and to send the next request. */
const LOGIN_STEP_MS = 8

export type CoreBase = Awaited<ReturnType<typeof openCoreBase>>

/**
 * Throws AppError `store.failed` if the saved data cannot be opened.
 * @param select returns the ID of a cluster to connect to at once. `Clusters` takes over that connection in any state, so a
 * prompt or a failed login is not repeated.
 */
export async function openCoreBase(deps: AppDeps, select?: (store: Store) => Promise<string | undefined>) {
  // Node.js abandons each address of a server but the last after 250 ms, which is too short for a distant one.
  net.setDefaultAutoSelectFamilyAttemptTimeout(2000)
  const store = await openStore(deps)
  const isOnline = deps.isOnline ?? (() => true)
  const wake = new WakeDetector(isOnline, deps.log)
  const transportDeps: TransportDeps = {
    homeDir: deps.homeDir,
    env: deps.env,
    platform: deps.platform,
    dataDir: deps.dataDir,
    log: deps.log,
    isOnline,
    onResume: (listener) => wake.onResume(listener),
    savedFingerprints: (host, port) =>
      findSavedFingerprints(
        store.connections.list().map(({ endpoint }) => endpoint),
        host,
        port,
      ),
    isOneShot: deps.isOneShot,
    // The demo code is imported only when a demo is started.
    startDemo:
      deps.startDemo ??
      (async (size) => {
        const { startDemoEngine } = await import('../../demo/engine.ts')
        return startDemoEngine({ ...size, isTour: deps.worksInBackground === true && hasTourSize(size) })
      }),
  }
  const earlyConnections = new Map<string, EngineConnection>()
  const connectTo = await select?.(store)
  const { id, endpoint } = store.connections.list().find((saved) => saved.id === connectTo) ?? {}
  // Do not connect early if the keyring is locked (`lateSecrets`): the login would fail, and is not retried.
  if (id && endpoint?.kind === 'ssh' && !store.connections.disconnected().includes(id) && !deps.lateSecrets) {
    const secrets = store.secrets.forEndpoint(id, endpoint)
    const connectedBefore = store.swarms.get(id) !== null
    const connection = new EngineConnection({ endpoint, secrets, deps: transportDeps, connectedBefore })
    earlyConnections.set(id, connection)
    connection.connect()
  }
  const startedAt = performance.now()
  /** Loading blocks the login, but not its timeouts. So after a slow load, an unfinished login starts again. */
  const restartIfDelayed = async (): Promise<void> => {
    const [connection] = earlyConnections.values()
    if (connection === undefined || performance.now() - startedAt < MAX_LOAD_MS) return
    const { state } = connection
    const isWorking = state.state === 'connecting' && state.waiting === undefined
    if (!isWorking && (state.state !== 'failed' || isFailedLogin(state.error))) return
    await connection.disconnect()
    connection.connect()
  }
  /** For a process that may end before it has opened the core. */
  const close = async (): Promise<void> => {
    wake.close()
    for (const connection of earlyConnections.values()) await connection.close()
    getSshPool(transportDeps).close()
    store.close()
  }
  return { store, wake, transportDeps, earlyConnections, restartIfDelayed, close }
}

/** Loading blocks the login's next step, so each part should take less than a round trip to a distant server. */
export async function loadWhileConnecting(
  { earlyConnections }: CoreBase,
  parts: ReadonlyArray<() => Promise<unknown>>,
): Promise<void> {
  const [connection] = earlyConnections.values()
  if (connection === undefined) return
  // The next step is reported when the SSH code and the settings have been read.
  const { promise: started, resolve } = Promise.withResolvers()
  const stopListening = connection.onState(resolve)
  await waitAtMost(started, MAX_START_MS).finally(stopListening)
  for (const load of parts) await setTimeout(LOGIN_STEP_MS).then(load)
}
