import { isLive } from '#shared/model/connection.ts'
import type { Operation } from '#shared/state/operation.ts'
import type { Core } from '#core/core.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

/** If a connection's saved manager was removed from the swarm, saves the manager that it has failed over to. */
export async function replaceRemovedManagers(
  { clusters, nodeConnections, store, self }: Core,
  listOperations: () => readonly Operation[],
): Promise<void> {
  for (const { id, name, address } of clusters.all()) {
    const state = clusters.snapshot(id)
    if (!isLive(state)) continue
    const { other } = clusters.route(id)
    const savedId = other && nodeConnections.savedNodeId(id)
    if (other === null || savedId === null || state.nodes.has(savedId)) continue
    // Saving reconnects, which would interrupt the removal itself.
    if (listOperations().some((each) => each.connectionId === id && each.state === 'running')) continue
    await clusters.saveManager(id, other)
    const text = `switched to ${other.name}, because ${address} was removed from the swarm`
    addAuditEntry(store.audit, self, { id, name }, { what: 'connection.update', target: name, text })
  }
}
