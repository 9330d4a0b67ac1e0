// The nodes of one connection as last seen, and how each was reached: kept true by the live picture, kept in the database.
import { byName } from '../../../shared/text/byName.ts'
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { NodeWay } from '../../../shared/model/nodeLink.ts'
import type { LinkRow, NodeLinkTable } from './nodeLinkTable.ts'

/** A node that the set-up told of may take so long to appear among the nodes; milliseconds. */
const graceMs = 60_000

export class KnownNodes {
  readonly #connectionId: string
  readonly #table: NodeLinkTable
  readonly #rows: Map<string, LinkRow>
  #seen: ReadonlyMap<string, SwarmNode> | null = null

  constructor(connectionId: string, table: NodeLinkTable) {
    this.#connectionId = connectionId
    this.#table = table
    this.#rows = new Map(table.of(connectionId).map((row) => [row.nodeId, row]))
  }

  /** By host name. */
  all(): readonly LinkRow[] {
    return [...this.#rows.values()].sort(byHostname)
  }

  find(nodeId: string): LinkRow | null {
    return this.#rows.get(nodeId) ?? null
  }

  /** @param node its id, or a host name that only one has. Errors: `engine.notFound`. */
  get(node: string): LinkRow {
    const row = this.#rows.get(node)
    if (row) return row
    const named = this.all().filter(({ hostname }) => hostname === node)
    if (named.length === 1 && named[0]) return named[0]
    throw new AppError('engine.notFound', `No node ${node} has been seen in this swarm.`)
  }

  /** The node that the connection led to when it was last asked; null where that is not known. */
  get connected(): string | null {
    return this.all().find(({ way }) => way === 'connection')?.nodeId ?? null
  }

  put(row: LinkRow): void {
    this.#table.put(this.#connectionId, [row])
    this.#rows.set(row.nodeId, row)
  }

  /** This way led to the node. */
  worked(nodeId: string, way: NodeWay): void {
    const row = this.#rows.get(nodeId)
    if (!row || row.way === way) return
    if (way === 'connection') {
      for (const other of this.all()) if (other.way === 'connection') this.put({ ...other, way: null })
    }
    this.put({ ...row, way })
  }

  forgetWays(): void {
    this.#table.forgetWays(this.#connectionId)
    for (const row of this.all()) if (row.way !== 'own') this.#rows.set(row.nodeId, { ...row, way: null })
  }

  /**
   * Takes over a whole picture of the swarm's nodes: new ones are noted, removed ones forgotten.
   * @returns the ids of the forgotten ones; null where nothing changed
   */
  see(nodes: ReadonlyMap<string, SwarmNode>): readonly string[] | null {
    if (nodes === this.#seen) return null
    const now = new Date()
    const changed = [...nodes.values()].flatMap((node) => {
      const before = this.#rows.get(node.id)
      const row: LinkRow = {
        nodeId: node.id,
        hostname: node.hostname || (before?.hostname ?? ''),
        address: addressIn(node) || (before?.address ?? ''),
        manager: node.role === 'manager',
        way: before?.way ?? null,
        own: before?.own ?? null,
        seenAt: now.toISOString(),
      }
      const same =
        before?.hostname === row.hostname && before.address === row.address && before.manager === row.manager
      return same ? [] : [row]
    })
    const gone = this.all()
      .filter(({ nodeId, seenAt }) => !nodes.has(nodeId) && this.#isSettled(nodeId, seenAt, now))
      .map(({ nodeId }) => nodeId)
    this.#table.put(this.#connectionId, changed)
    this.#table.remove(this.#connectionId, gone)
    for (const row of changed) this.#rows.set(row.nodeId, row)
    for (const nodeId of gone) this.#rows.delete(nodeId)
    this.#seen = nodes
    return changed.length > 0 || gone.length > 0 ? gone : null
  }

  #isSettled(nodeId: string, seenAt: string, now: Date): boolean {
    return (this.#seen?.has(nodeId) ?? false) || now.getTime() - Date.parse(seenAt) > graceMs
  }
}

/** Where a node is reached, as the swarm has it: a manager that says 0.0.0.0 tells its address to the other managers. */
export function addressIn(node: Pick<SwarmNode, 'address' | 'manager'>): string {
  if (node.address !== '' && node.address !== '0.0.0.0' && node.address !== '::') return node.address
  const [, address = ''] = /^\[?(.*?)\]?:\d+$/.exec(node.manager?.address ?? '') ?? []
  return address
}

const byHostname = (one: LinkRow, other: LinkRow): number =>
  byName(one.hostname, other.hostname) || (one.nodeId < other.nodeId ? -1 : 1)
