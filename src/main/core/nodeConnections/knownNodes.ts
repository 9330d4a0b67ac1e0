// Stores a cluster's last known nodes and how each was reached. The list follows the live cluster state.
import { byName } from '#shared/text/naturalSort.ts'
import { AppError } from '#shared/errors.ts'
import { getNodeAddress, type SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeRoute } from '#shared/model/nodeConnection.ts'
import type { NodeConnectionRow, NodeConnectionTable } from './nodeConnectionTable.ts'

/** How long a node that was added during setup may take to appear in the swarm's node list. */
const NEW_NODE_GRACE_MS = 60_000

export class KnownNodes {
  readonly #connectionId: string
  readonly #table: NodeConnectionTable
  readonly #rows: Map<string, NodeConnectionRow>
  #lastNodes: ReadonlyMap<string, SwarmNode> | null = null

  constructor(connectionId: string, table: NodeConnectionTable) {
    this.#connectionId = connectionId
    this.#table = table
    this.#rows = new Map(table.list(connectionId).map((row) => [row.nodeId, row]))
  }

  /** Sorted by hostname. */
  all(): readonly NodeConnectionRow[] {
    return [...this.#rows.values()].sort(byHostname)
  }

  find(nodeId: string): NodeConnectionRow | null {
    return this.#rows.get(nodeId) ?? null
  }

  /** Finds a node by ID or hostname. Throws AppError `engine.notFound` unless exactly one node matches. */
  get(node: string): NodeConnectionRow {
    const row = this.#rows.get(node)
    if (row) return row
    const matches = this.all().filter(({ hostname }) => hostname === node)
    if (matches.length === 1 && matches[0]) return matches[0]
    throw new AppError('engine.notFound', `Node ${node} was not found in this swarm.`)
  }

  /** The ID of the node that the cluster connection last reached, or null if unknown. */
  get connected(): string | null {
    return this.all().find(({ way }) => way === 'connection')?.nodeId ?? null
  }

  put(row: NodeConnectionRow): void {
    this.#table.put(this.#connectionId, [row])
    this.#rows.set(row.nodeId, row)
  }

  recordWorkingRoute(nodeId: string, way: NodeRoute): void {
    const row = this.#rows.get(nodeId)
    if (!row || row.way === way) return
    if (way === 'connection') {
      for (const other of this.all()) if (other.way === 'connection') this.put({ ...other, way: null })
    }
    this.put({ ...row, way })
  }

  clearRoutes(): void {
    this.#table.clearRoutes(this.#connectionId)
    for (const row of this.all()) if (row.way !== 'own') this.#rows.set(row.nodeId, { ...row, way: null })
  }

  /**
   * Applies the complete node list, adding new nodes and deleting removed ones.
   * @returns the IDs of the removed nodes, or null if nothing changed
   */
  update(nodes: ReadonlyMap<string, SwarmNode>): readonly string[] | null {
    if (nodes === this.#lastNodes) return null
    const now = new Date()
    const changed = [...nodes.values()].flatMap((node) => {
      const before = this.#rows.get(node.id)
      const row: NodeConnectionRow = {
        nodeId: node.id,
        hostname: node.hostname || (before?.hostname ?? ''),
        address: getNodeAddress(node) || (before?.address ?? ''),
        manager: node.role === 'manager',
        way: before?.way ?? null,
        own: before?.own ?? null,
        seenAt: now.toISOString(),
      }
      const isUnchanged =
        before?.hostname === row.hostname && before.address === row.address && before.manager === row.manager
      return isUnchanged ? [] : [row]
    })
    const removed = this.all()
      .filter(({ nodeId, seenAt }) => !nodes.has(nodeId) && this.#canRemove(nodeId, seenAt, now))
      .map(({ nodeId }) => nodeId)
    this.#table.put(this.#connectionId, changed)
    this.#table.remove(this.#connectionId, removed)
    for (const row of changed) this.#rows.set(row.nodeId, row)
    for (const nodeId of removed) this.#rows.delete(nodeId)
    this.#lastNodes = nodes
    return changed.length > 0 || removed.length > 0 ? removed : null
  }

  #canRemove(nodeId: string, seenAt: string, now: Date): boolean {
    return (this.#lastNodes?.has(nodeId) ?? false) || now.getTime() - Date.parse(seenAt) > NEW_NODE_GRACE_MS
  }
}

const byHostname = (one: NodeConnectionRow, other: NodeConnectionRow): number =>
  byName(one.hostname, other.hostname) || (one.nodeId < other.nodeId ? -1 : 1)
