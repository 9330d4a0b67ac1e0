// Stores node connections in the node_links table. Their secrets are in the secret store (see `owners.node`).
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { endpoint, type Endpoint } from '#shared/model/connection.ts'
import { nodeRoute, type NodeRoute } from '#shared/model/nodeConnection.ts'
import { withStoreErrors } from '../store/database.ts'
import type { KnownNode } from './nodeConnections.ts'

export interface NodeConnectionRow extends KnownNode {
  /** The connection method that last reached this node, or null if none has. */
  readonly way: NodeRoute | null
  /** The custom endpoint for this node, without secrets. */
  readonly own: Endpoint | null
  /** When this row last changed, as an ISO time. */
  readonly seenAt: string
}

/** All functions throw AppError `store.failed` on SQLite errors. */
export interface NodeConnectionTable {
  list(connectionId: string): NodeConnectionRow[]
  /** Looks up a node's hostname across all connections. Returns null if unknown. */
  readonly nameOf: (nodeId: string) => string | null
  put(connectionId: string, rows: readonly NodeConnectionRow[]): void
  remove(connectionId: string, nodeIds: readonly string[]): void
  /**
   * Forgets which connection method reached each node, but keeps custom endpoints. Call this after the
   * cluster's endpoint changes.
   */
  clearRoutes(connectionId: string): void
}

const row = z.object({
  node_id: z.string(),
  hostname: z.string(),
  address: z.string(),
  manager: z.number(),
  way: nodeRoute.nullable().catch(null),
  own: z.string().nullable(),
  seen_at: z.string(),
})

export function createNodeConnectionTable(database: DatabaseSync): NodeConnectionTable {
  const inTransaction = (operation: string, work: () => void): void =>
    withStoreErrors(operation, () => {
      database.exec('BEGIN IMMEDIATE')
      try {
        work()
        database.exec('COMMIT')
      } catch (error) {
        database.exec('ROLLBACK')
        throw error
      }
    })
  return {
    list: (connectionId) =>
      withStoreErrors('read the node connections', () =>
        database
          .prepare('SELECT * FROM node_links WHERE connection_id = ? ORDER BY hostname, node_id')
          .all(connectionId)
          .map(readRow),
      ),
    nameOf: (nodeId) =>
      withStoreErrors('read the node connections', () => {
        const found = database
          .prepare(
            `SELECT * FROM node_links WHERE node_id = ? AND hostname <> '' ORDER BY seen_at DESC LIMIT 1`,
          )
          .get(nodeId)
        return found === undefined ? null : readRow(found).hostname
      }),
    put: (connectionId, rows) => {
      if (rows.length === 0) return
      inTransaction('save the node connections', () => {
        const insert = database.prepare(
          `INSERT OR REPLACE INTO node_links (connection_id, node_id, hostname, address, manager, way, own, seen_at)
           VALUES (?, ?, ?, ?, ?, ?, ?, ?)`,
        )
        for (const each of rows) {
          const own = each.own === null ? null : JSON.stringify(each.own)
          const { nodeId, hostname, address, way, seenAt } = each
          insert.run(connectionId, nodeId, hostname, address, each.manager ? 1 : 0, way, own, seenAt)
        }
      })
    },
    remove: (connectionId, nodeIds) => {
      if (nodeIds.length === 0) return
      inTransaction('remove node connections', () => {
        const statement = database.prepare('DELETE FROM node_links WHERE connection_id = ? AND node_id = ?')
        for (const nodeId of nodeIds) statement.run(connectionId, nodeId)
      })
    },
    clearRoutes: (connectionId) =>
      withStoreErrors('save the node connections', () => {
        database
          .prepare(`UPDATE node_links SET way = NULL WHERE connection_id = ? AND way <> 'own'`)
          .run(connectionId)
      }),
  }
}

function readRow(value: unknown): NodeConnectionRow {
  const each = row.parse(value)
  // Keep the node even if its endpoint cannot be parsed. A newer Swarmdeck release may have stored it.
  const own = each.own === null ? null : endpoint.safeParse(JSON.parse(each.own))
  return {
    nodeId: each.node_id,
    hostname: each.hostname,
    address: each.address,
    manager: each.manager !== 0,
    way: each.way,
    own: own?.success ? own.data : null,
    seenAt: each.seen_at,
  }
}
