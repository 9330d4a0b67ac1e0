// After a crash, reverts temporary changes to replica counts. It removes the replicas that a drain added
// and restarts the services that a migration stopped. Each change runs as a normal, audited operation.
import type { Caller } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import type { Log } from '../../core/deps.ts'
import { isStopped } from '../../../shared/model/swarm/stoppedService.ts'
import type { Operations } from './operations.ts'
import type { AbandonedReplicaChange, ReplicaChangeStore } from './replicaChangeStore.ts'

export interface RestoreReplicasDeps {
  readonly store: ReplicaChangeStore
  readonly clusters: Pick<Clusters, 'snapshot' | 'onChange'>
  readonly operations: Pick<Operations, 'run'>
  readonly log: Log
  readonly caller: Caller
}

/**
 * Restores each service's replica count once the cluster state has loaded. A service is skipped if someone
 * else has scaled it in the meantime. Failures are retried the next time Swarmdeck starts.
 * @returns a function that stops watching
 */
export function restoreReplicas({
  store,
  clusters,
  operations,
  log,
  caller,
}: RestoreReplicasDeps): () => void {
  let pending: readonly AbandonedReplicaChange[] = store.abandoned()
  if (pending.length === 0) return () => {}
  const findService = (connectionId: string, serviceId: string) =>
    clusters.snapshot(connectionId)?.services.get(serviceId)
  const check = (): void => {
    const readyToRestore = pending.filter(({ connectionId, id }) => replicasOf(connectionId, id) !== null)
    if (readyToRestore.length === 0) return
    pending = pending.filter((each) => !readyToRestore.includes(each))
    if (pending.length === 0) stop()
    for (const each of readyToRestore) void restore(each)
  }
  const stop = clusters.onChange(check)
  check()
  return stop

  /** Returns null if the service is not in the cached cluster state, or is not a replicated service. */
  function replicasOf(connectionId: string, serviceId: string): number | null {
    const mode = findService(connectionId, serviceId)?.mode
    return mode?.kind === 'replicated' ? mode.replicas : null
  }

  async function restore(change: AbandonedReplicaChange): Promise<void> {
    const { connectionId, id, name, from, to } = change
    try {
      const service = findService(connectionId, id)
      if (service !== undefined && !isStopped(service) && replicasOf(connectionId, id) === to) {
        log('info', 'Restoring the replica count after an interrupted operation', {
          connectionId,
          service: name,
        })
        await operations.run(
          connectionId,
          { kind: 'service.scale', service: id, replicas: from, from: to },
          caller,
        )
      }
      store.remove(connectionId, id)
    } catch (error) {
      log('warn', 'Could not restore the replica count that an interrupted operation changed', {
        connectionId,
        service: name,
        error: String(error),
      })
      const wasChangedElsewhere =
        error instanceof AppError && (error.code === 'engine.conflict' || error.code === 'engine.notFound')
      if (wasChangedElsewhere) store.remove(connectionId, id)
    }
  }
}
