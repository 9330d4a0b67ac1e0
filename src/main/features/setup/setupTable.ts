// The `setups` table stores one JSON document per row. Every read queries the database, because other
// processes may change the rows.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { Endpoint } from '#shared/model/connection.ts'
import type { Log } from '#core/deps.ts'
import { createNodeConnectionTable } from '#core/nodeConnections/nodeConnectionTable.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { withStoreErrors } from '#core/store/database.ts'
import { setupDocument, toStored, type SetupDocument } from './setupDocument.ts'

/** Every method throws AppError `store.failed` on a SQLite error. */
export interface SetupTable {
  /** Oldest first. Invalid rows are skipped but not deleted. */
  all(): SetupDocument[]
  /** Throws AppError `setup.notFound`. */
  read(id: string): SetupDocument
  add(document: SetupDocument): void
  /** Throws AppError `setup.notFound`. */
  change(id: string, patch: Partial<SetupDocument>): void
  remove(id: string): void
  /** Returns the endpoint that is configured specifically for this node, if any. It contains no secrets. */
  getNodeEndpoint(connectionId: string, nodeId: string): Endpoint | null
}

const row = z.object({ id: z.string(), document: z.string() })

export function setupTable(database: DatabaseSync, log: Log): SetupTable {
  /** Parsed documents by setup ID. The cache matters because an open wizard reads its setup very often. */
  const documentCache = new Map<string, { readonly text: string; readonly document: SetupDocument | null }>()
  const parse = (input: unknown): SetupDocument | null => {
    const { id, document: text } = row.parse(input)
    const cached = documentCache.get(id)
    if (cached?.text === text) return cached.document
    const read = setupDocument.safeParse(tryParseJson(text))
    if (!read.success) log('warn', 'A saved setup could not be read', { id, error: String(read.error) })
    documentCache.set(id, { text, document: read.data ?? null })
    return read.data ?? null
  }
  const links = createNodeConnectionTable(database)
  const find = (id: string): SetupDocument => {
    const found = database.prepare('SELECT id, document FROM setups WHERE id = ?').get(id)
    const document = found === undefined ? null : parse(found)
    if (document === null) throw new AppError('setup.notFound', 'This setup no longer exists.')
    return document
  }
  return {
    all: () =>
      withStoreErrors('read the setups', () =>
        database
          .prepare('SELECT id, document FROM setups ORDER BY rowid')
          .all()
          .flatMap((each) => parse(each) ?? []),
      ),
    read: (id) => withStoreErrors('read the setup', () => find(id)),
    add: (document) =>
      withStoreErrors('save the setup', () => {
        database
          .prepare('INSERT INTO setups (id, updated_at, document) VALUES (?, ?, ?)')
          .run(document.id, document.updatedAt, JSON.stringify(toStored(document)))
      }),
    change: (id, patch) =>
      withStoreErrors('save the setup', () => {
        const document = { ...find(id), ...patch, updatedAt: new Date().toISOString() }
        database
          .prepare('UPDATE setups SET updated_at = ?, document = ? WHERE id = ?')
          .run(document.updatedAt, JSON.stringify(toStored(document)), id)
      }),
    remove: (id) =>
      withStoreErrors('remove the setup', () => {
        documentCache.delete(id)
        database.prepare('DELETE FROM setups WHERE id = ?').run(id)
      }),
    getNodeEndpoint: (connectionId, nodeId) =>
      links.list(connectionId).find((link) => link.nodeId === nodeId)?.own ?? null,
  }
}
