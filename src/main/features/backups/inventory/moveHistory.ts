// Records where moves and restores put a service's data, and adds the records to the cluster state. Health uses
// them to tell current data from old data.
import type { Clusters } from '#core/state/clusters.ts'
import type { VolumeRelocation } from '../../storage/index.ts'
import type { DestinationStore } from '../storage/destinationStore.ts'
import type { RecordedMove } from './movedVolumes.ts'
import type { RestorePlan } from '../restore/restorePlan.ts'
import { nodeReference } from '#shared/swarm/nodeIdentity.ts'

/** Another process on the same data folder may have recorded a move. */
const RELOAD_AFTER_MS = 5_000

export function createMoveHistory(
  clusters: Pick<Clusters, 'all' | 'connection' | 'snapshot' | 'setDataFacts' | 'onChange'>,
  store: Pick<DestinationStore, 'listMoves' | 'addMove'>,
  usesStore: (connection: { readonly demo: boolean }) => boolean,
) {
  let loaded: { readonly at: number; readonly bySwarm: ReadonlyMap<string, RecordedMove[]> } | null = null
  const publish = (): void => {
    if (loaded === null || Date.now() - loaded.at > RELOAD_AFTER_MS)
      loaded = { at: Date.now(), bySwarm: Map.groupBy(store.listMoves(), ({ swarmId }) => swarmId) }
    if (loaded.bySwarm.size === 0) return
    for (const { id, swarmId = '' } of clusters.all().filter(usesStore))
      clusters.setDataFacts(id, { moves: loaded.bySwarm.get(swarmId) ?? [] })
  }
  const recordMove = (
    connectionId: string,
    relocation: VolumeRelocation & Pick<RecordedMove, 'restoredOn'>,
  ): void => {
    const { swarmId } = clusters.connection(connectionId)
    if (swarmId === undefined) return
    store.addMove({ ...relocation, swarmId, at: new Date().toISOString() })
    loaded = null
    publish()
  }
  return {
    recordMove,
    /** A restore counts as a move to the same place, which leaves no old copy behind. */
    recordRestore: (connectionId: string, { users, volume, node }: RestorePlan): void => {
      if (users.length === 0) return
      const reference = nodeReference(node, clusters.snapshot(connectionId)?.nodes ?? new Map())
      const target = { volume, hostname: node.hostname, reference }
      recordMove(connectionId, {
        services: users.map(({ name }) => name),
        source: target,
        target,
        restoredOn: node.id,
      })
    },
    stop: clusters.onChange(publish),
  }
}
