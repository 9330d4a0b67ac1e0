// The services that every feature builds on: the store, the connections and the cluster state.
import type { Caller } from '#shared/contract/index.ts'
import { openCoreBase, type CoreBase } from './coreBase.ts'
import type { AppDeps } from './deps.ts'
import { openHost } from './hosts/openHost.ts'
import type { OpenHost } from './hosts/host.ts'
import type { TransportDeps } from './dockerEndpoints/transportDeps.ts'
import { AllNodeConnections } from './nodeConnections/nodeConnectionManager.ts'
import { connectNodes } from './nodeConnections/connectNodes.ts'
import { WorkTracker } from './jobs/runningWork.ts'
import type { Store } from './store/store.ts'
import type { WakeDetector } from './jobs/wakeDetector.ts'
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
  base?: CoreBase,
): Promise<Core & { close(): Promise<unknown> }> {
  await base?.restartIfDelayed()
  const { store, wake, transportDeps, earlyConnections } = base ?? (await openCoreBase(deps))
  const lateNodeConnections = lateBinding<AllNodeConnections>('nodeConnections')
  const clusters = new Clusters(store, transportDeps, lateNodeConnections.get, {
    ...observers,
    earlyConnections,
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
