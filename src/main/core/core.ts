// The services that every feature builds on: the store, the connections and the cluster state.
import net from 'node:net'
import { hasTourSize } from '../../demo/tour.ts'
import type { Caller } from '../../shared/contract/index.ts'
import type { AppDeps } from './deps.ts'
import { openHost } from './hosts/openHost.ts'
import type { OpenHost } from './hosts/host.ts'
import type { TransportDeps } from './dockerEndpoints/transportDeps.ts'
import { AllNodeConnections } from './nodeConnections/nodeConnectionManager.ts'
import { connectNodes } from './nodeConnections/connectNodes.ts'
import { findSavedFingerprints } from './ssh/savedFingerprints.ts'
import { WorkTracker } from './jobs/runningWork.ts'
import { openStore, type Store } from './store/store.ts'
import { WakeDetector } from './jobs/wakeDetector.ts'
import { Clusters, type ClusterObservers } from './state/clusters.ts'
import { lateBinding } from './lateBinding.ts'
import { getSshPool } from './ssh/sshPool.ts'
import { watchNodeAccess } from './nodeConnections/nodeAccess.ts'

export interface Core {
  readonly deps: AppDeps
  /** The caller identity for actions that Swarmdeck starts automatically. */
  readonly self: Caller
  readonly store: Store
  readonly transportDeps: TransportDeps
  readonly openHost: OpenHost
  readonly clusters: Clusters
  readonly nodeConnections: AllNodeConnections
  readonly work: WorkTracker
  readonly wake: WakeDetector
  /** Whether the cluster must use nothing real. Without background jobs, as in tests, a demo is an ordinary cluster. */
  readonly isIsolatedDemo: (connectionId: string | undefined) => boolean
}

/** Throws AppError `store.failed` if the saved data cannot be opened. */
export async function openCore(
  deps: AppDeps,
  observers: ClusterObservers,
): Promise<Core & { close(): Promise<unknown> }> {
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
  const lateNodeConnections = lateBinding<AllNodeConnections>('nodeConnections')
  const clusters = new Clusters(store, transportDeps, lateNodeConnections.get, {
    ...observers,
    isOneShot: deps.isOneShot === true,
    onlyStack: deps.onlyStack,
  })
  deps.lateSecrets
    ?.then((secrets) => store.secrets.adopt(secrets))
    .then(() => clusters.retryMissingSecrets())
    .catch((error: unknown) => deps.log('error', 'Saved secrets could not be read', { error }))
  const open = openHost(transportDeps)
  const nodeConnections = lateNodeConnections.set(
    new AllNodeConnections({ clusters, store, openHost: open, transportDeps }),
  )
  const stopConnecting = deps.isOneShot ? () => {} : connectNodes(clusters, nodeConnections)
  const stopWatchingAccess = watchNodeAccess(clusters, nodeConnections, transportDeps, (id, accessOf) =>
    clusters.get(id).feed.setNodeAccess(accessOf),
  )
  return {
    deps,
    self: { via: deps.host, user: deps.user },
    store,
    transportDeps,
    openHost: open,
    clusters,
    nodeConnections,
    work: new WorkTracker(),
    wake,
    isIsolatedDemo: (connectionId) =>
      deps.worksInBackground === true && clusters.all().some(({ id, demo }) => demo && id === connectionId),
    close: () => {
      wake.close()
      stopConnecting()
      stopWatchingAccess()
      return Promise.all([nodeConnections.close(), clusters.close()]).finally(() =>
        getSshPool(transportDeps).close(),
      )
    },
  }
}
