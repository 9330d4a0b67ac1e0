// Endpoints are stored as JSON without their secrets, which are encrypted in a separate table.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { endpoint, type Endpoint } from '#shared/model/connection.ts'
import { withStoreErrors } from './database.ts'

export interface SavedConnection {
  readonly id: string
  readonly name: string
  readonly readOnly: boolean
  /** Without secrets: `password` and `passphrase` are null. */
  readonly endpoint: Endpoint
  readonly createdAt: string
}

/** All methods throw AppError `store.failed` on SQLite errors. */
export interface SavedConnections {
  /** In the order they were added. */
  list(): SavedConnection[]
  insert(connection: SavedConnection): void
  update(connection: SavedConnection): void
  /** Also deletes the connection's saved secrets. */
  remove(id: string): void
  /** The IDs of connections that the user disconnected. They do not reconnect automatically. */
  disconnected(): string[]
  setDisconnected(id: string, isDisconnected: boolean): void
}

const row = z.object({
  id: z.string(),
  name: z.string(),
  read_only: z.number(),
  endpoint: z.string(),
  created_at: z.string(),
})

export function savedConnections(database: DatabaseSync): SavedConnections {
  const write = (sql: string, each: SavedConnection): void => {
    database.prepare(sql).run({
      id: each.id,
      name: each.name,
      read_only: each.readOnly ? 1 : 0,
      endpoint: JSON.stringify(each.endpoint),
      created_at: each.createdAt,
    })
  }
  return {
    list: () =>
      withStoreErrors('read the connections', () =>
        database
          .prepare('SELECT id, name, read_only, endpoint, created_at FROM connections ORDER BY rowid')
          .all()
          .map(readRow),
      ),
    insert: (each) =>
      withStoreErrors('save the connection', () =>
        write(
          `INSERT INTO connections (id, name, read_only, endpoint, created_at)
           VALUES ($id, $name, $read_only, $endpoint, $created_at)`,
          each,
        ),
      ),
    update: (each) =>
      withStoreErrors('save the connection', () =>
        write(
          `UPDATE connections SET name = $name, read_only = $read_only, endpoint = $endpoint, created_at = $created_at
           WHERE id = $id`,
          each,
        ),
      ),
    remove: (id) =>
      withStoreErrors('remove the connection', () => {
        database.prepare('DELETE FROM connections WHERE id = ?').run(id)
      }),
    disconnected: () =>
      withStoreErrors('read the connections', () =>
        database
          .prepare('SELECT id FROM connections WHERE disconnected = 1')
          .all()
          .map((each) => z.object({ id: z.string() }).parse(each).id),
      ),
    setDisconnected: (id, isDisconnected) =>
      withStoreErrors('save the connection', () => {
        database
          .prepare('UPDATE connections SET disconnected = ? WHERE id = ?')
          .run(isDisconnected ? 1 : 0, id)
      }),
  }
}

function readRow(value: unknown): SavedConnection {
  const each = row.parse(value)
  const parsed = endpoint.safeParse(JSON.parse(each.endpoint))
  if (!parsed.success) {
    throw new AppError('store.failed', `The saved connection ${each.name} cannot be read.`, {
      cause: parsed.error,
    })
  }
  return {
    id: each.id,
    name: each.name,
    readOnly: each.read_only !== 0,
    endpoint: parsed.data,
    createdAt: each.created_at,
  }
}
