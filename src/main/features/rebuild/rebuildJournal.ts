// Stores the progress of a restore, so that it can resume after an interruption. Progress that can be read
// from the swarm is not stored.
import { z } from 'zod'
import type { Core } from '../../core/core.ts'
import { storedDocument } from '../../core/store/database.ts'
import { owners } from '../../core/store/secrets.ts'

const strings = z.record(z.string(), z.string())
const progressSchema = z.object({
  /** Identifies the restores that have started but not succeeded. */
  scopes: z.array(z.string()).default([]),
  /** New node IDs by old node ID. */
  nodes: strings,
  /** Keyed by `NODE_ID/VOLUME`. `id` is also a label of the volume, and `backup` is the backup's checksum. */
  volumes: z.record(z.string(), z.object({ id: z.string(), backup: z.string(), isComplete: z.boolean() })),
})
type Progress = z.infer<typeof progressSchema>

export function createRebuildJournal({ database, secrets }: Core['store'], connectionId: string) {
  const document = storedDocument(database, `rebuild ${connectionId}`, progressSchema)
  const owner = owners.rebuild(connectionId)
  const read = (): Progress => document.read() ?? { scopes: [], nodes: {}, volumes: {} }
  const readLogins = () => strings.parse(JSON.parse(secrets.get(owner) ?? '{}'))
  return {
    read,
    record: ({ scopes = [], nodes, volumes }: Partial<Progress>): void => {
      const before = read()
      document.write({
        scopes: [...new Set([...before.scopes, ...scopes])],
        nodes: { ...before.nodes, ...nodes },
        volumes: { ...before.volumes, ...volumes },
      })
    },
    forgetVolume: (key: string): void => {
      const { [key]: _, ...volumes } = read().volumes
      document.write({ ...read(), volumes })
    },
    /** The values of the database secrets that the restore created, by secret ID. Docker never returns them. */
    readLogins,
    saveLogin: (secretId: string, value: string) =>
      secrets.save(owner, 0, JSON.stringify({ ...readLogins(), [secretId]: value })),
    /** Incomplete volumes stay in the journal, so that no later restore starts a service on them. */
    finish: (scope: string): void => {
      const scopes = read().scopes.filter((each) => each !== scope)
      if (scopes.length > 0) {
        document.write({ ...read(), scopes })
        return
      }
      const incomplete = Object.entries(read().volumes).filter(([, { isComplete }]) => !isComplete)
      document.write({ scopes, nodes: {}, volumes: Object.fromEntries(incomplete) })
      secrets.forgetAll(owner)
    },
  }
}

export type RebuildJournal = ReturnType<typeof createRebuildJournal>
