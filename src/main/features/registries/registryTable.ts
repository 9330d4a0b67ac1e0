// Stores the address and username of each registry. Passwords are in the encrypted secret store.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { withStoreErrors } from '#core/store/database.ts'

const row = z.object({ server: z.string(), username: z.string(), added_at: z.string() })

export interface StoredRegistry {
  readonly server: string
  readonly username: string
  readonly addedAt: string
}

export interface RegistryTable {
  /** Sorted by server. */
  all(): readonly StoredRegistry[]
  get(server: string): StoredRegistry | null
  put(registry: StoredRegistry): void
  remove(server: string): void
}

/** All methods can throw AppError `store.failed`. */
export function createRegistryTable(database: DatabaseSync): RegistryTable {
  const parseRow = (input: unknown): StoredRegistry => {
    const { server, username, added_at: addedAt } = row.parse(input)
    return { server, username, addedAt }
  }
  return {
    all: () =>
      withStoreErrors('read the registries', () =>
        database.prepare('SELECT * FROM registries ORDER BY server').all().map(parseRow),
      ),
    get: (server) =>
      withStoreErrors('read the registries', () => {
        const found = database.prepare('SELECT * FROM registries WHERE server = ?').get(server)
        return found === undefined ? null : parseRow(found)
      }),
    put: ({ server, username, addedAt }) =>
      withStoreErrors('save the registry', () => {
        database
          .prepare('INSERT OR REPLACE INTO registries (server, username, added_at) VALUES (?, ?, ?)')
          .run(server, username, addedAt)
      }),
    remove: (server) =>
      withStoreErrors('remove the registry', () => {
        database.prepare('DELETE FROM registries WHERE server = ?').run(server)
      }),
  }
}
