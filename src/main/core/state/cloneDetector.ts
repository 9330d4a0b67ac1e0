// A cloned worker has the certificate of its original. The managers accept one session per node, so the two
// servers keep replacing each other, and the node's address alternates between them.
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { ClonedNode } from './clusterState.ts'

/** A failover to another interface and back is two changes. */
const MIN_CHANGES = 4
/** Docker reconnects within 8 s, but Swarmdeck does not see every change. */
const SETTLED_AFTER_MS = 60_000

interface Sightings {
  /** The hostnames by address, in the order in which they were first seen. */
  readonly servers: ReadonlyMap<string, string>
  readonly address: string
  readonly changes: number
  readonly changedAt: number
}

export class CloneDetector {
  #sightings = new Map<string, Sightings>()

  update(nodes: Iterable<SwarmNode>, now: number): ClonedNode[] {
    const previous = this.#sightings
    this.#sightings = new Map()
    const cloned: ClonedNode[] = []
    for (const { id, address, hostname, manager } of nodes) {
      // A manager's address also changes with the leader.
      if (manager !== null || address === '') continue
      let seen = previous.get(id)
      if (seen === undefined || (seen.changes > 0 && now - seen.changedAt > SETTLED_AFTER_MS))
        seen = { servers: new Map([[address, hostname]]), address, changes: 0, changedAt: now }
      else if (seen.address !== address) {
        const servers = new Map([...seen.servers, [address, hostname]])
        seen = { servers, address, changes: seen.changes + 1, changedAt: now }
      }
      this.#sightings.set(id, seen)
      if (seen.changes >= MIN_CHANGES)
        cloned.push({ nodeId: id, servers: [...seen.servers].map(([at, name]) => ({ address: at, name })) })
    }
    return cloned
  }
}
