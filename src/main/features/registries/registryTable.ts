// Stores the address and username of each registry. Passwords are in the encrypted secret store.
import type { DatabaseSync } from 'node:sqlite'
import { z } from 'zod'
import { inStore } from '../../core/store/database.ts'

const row = z.object({ server: z.string(), username: z.string(), added_at: z.string() })

export interface KeptRegistry {
  readonly server: string
  readonly username: string
  readonly addedAt: string
}

export interface RegistryTable {
  /** Sorted by server. */
  all(): readonly KeptRegistry[]
  get(server: string): KeptRegistry | null
  put(registry: KeptRegistry): void
  remove(server: string): void
}

/** All methods can throw `store.failed`. */
export function registryTable(database: DatabaseSync): RegistryTable {
  const read = (given: unknown): KeptRegistry => {
    const { server, username, added_at: addedAt } = row.parse(given)
    return { server, username, addedAt }
  }
  return {
    all: () =>
      inStore('read the registries', () =>
        database.prepare('SELECT * FROM registries ORDER BY server').all().map(read),
      ),
    get: (server) =>
      inStore('read the registries', () => {
        const found = database.prepare('SELECT * FROM registries WHERE server = ?').get(server)
        return found === undefined ? null : read(found)
      }),
    put: ({ server, username, addedAt }) =>
      inStore('save the registry', () => {
        database
          .prepare('INSERT OR REPLACE INTO registries (server, username, added_at) VALUES (?, ?, ?)')
          .run(server, username, addedAt)
      }),
    remove: (server) =>
      inStore('remove the registry', () => {
        database.prepare('DELETE FROM registries WHERE server = ?').run(server)
      }),
  }
}
