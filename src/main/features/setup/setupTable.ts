// The table `setups`: one document a row, as JSON. Several programs may work on it, so that nobody keeps a copy.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Endpoint } from '../../../shared/model/connection.ts'
import type { Log } from '../../core/deps.ts'
import { nodeLinkTable } from '../../core/nodeLinks/nodeLinkTable.ts'
import { inStore } from '../../core/store/database.ts'
import { setupDocument, type SetupDocument } from './setupDocument.ts'

/** Every function throws `store.failed` where SQLite does. */
export interface SetupTable {
  /** Oldest first; one that cannot be read is left where it is and left out here. */
  all(): SetupDocument[]
  /** Errors: `setup.notFound`. */
  read(id: string): SetupDocument
  add(document: SetupDocument): void
  /** Replaces what is given. Errors: `setup.notFound`. */
  change(id: string, patch: Partial<SetupDocument>): void
  remove(id: string): void
  /** How a node is reached, as a set-up or the user gave it for that node itself; without secrets. */
  ownWay(connectionId: string, nodeId: string): Endpoint | null
}

const row = z.object({ id: z.string(), document: z.string() })

export function setupTable(database: DatabaseSync, log: Log): SetupTable {
  /** Read again and again while a set-up is watched. */
  const parsed = new Map<string, { readonly text: string; readonly document: SetupDocument | null }>()
  const parse = (given: unknown): SetupDocument | null => {
    const { id, document: text } = row.parse(given)
    const known = parsed.get(id)
    if (known?.text === text) return known.document
    const read = setupDocument.safeParse(JSON.parse(text))
    if (!read.success) log('warn', 'A saved set-up cannot be read', { id, error: String(read.error) })
    parsed.set(id, { text, document: read.data ?? null })
    return read.data ?? null
  }
  const links = nodeLinkTable(database)
  const find = (id: string): SetupDocument => {
    const found = database.prepare('SELECT id, document FROM setups WHERE id = ?').get(id)
    const document = found === undefined ? null : parse(found)
    if (document === null) throw new AppError('setup.notFound', 'There is no such set-up any more.')
    return document
  }
  return {
    all: () =>
      inStore('read the set-ups', () =>
        database
          .prepare('SELECT id, document FROM setups ORDER BY rowid')
          .all()
          .flatMap((each) => parse(each) ?? []),
      ),
    read: (id) => inStore('read the set-up', () => find(id)),
    add: (document) =>
      inStore('save the set-up', () => {
        database
          .prepare('INSERT INTO setups (id, updated_at, document) VALUES (?, ?, ?)')
          .run(document.id, document.updatedAt, JSON.stringify(document))
      }),
    change: (id, patch) =>
      inStore('save the set-up', () => {
        const document = { ...find(id), ...patch, updatedAt: new Date().toISOString() }
        database
          .prepare('UPDATE setups SET updated_at = ?, document = ? WHERE id = ?')
          .run(document.updatedAt, JSON.stringify(document), id)
      }),
    remove: (id) =>
      inStore('remove the set-up', () => {
        parsed.delete(id)
        database.prepare('DELETE FROM setups WHERE id = ?').run(id)
      }),
    ownWay: (connectionId, nodeId) =>
      links.of(connectionId).find((link) => link.nodeId === nodeId)?.own ?? null,
  }
}
