// Stores the progress of a restore, so that the restore can resume after an interruption. The journal holds
// only the information that cannot be read from the swarm.
import { z } from 'zod'
import { isInFolder } from '#shared/storage/hostPaths.ts'
import type { Core } from '#core/core.ts'
import { storedDocument } from '#core/store/database.ts'
import { owners } from '#core/store/secrets.ts'

const stringMap = z.record(z.string(), z.string())
const progressSchema = z.object({
  /**
   * The unfinished restores. Each key identifies a cluster, stack or node whose restore has started but not
   * succeeded.
   */
  scopes: z.array(z.string()).default([]),
  /** Maps the ID of each old node to the ID of the node that replaces it. */
  nodes: stringMap,
  /**
   * The volumes and host paths that the restore wrote, by `journalKey`. `id` is a random ID that is also set as
   * a label on a volume. `backup` is the checksum of the backup that is loaded into the volume.
   */
  volumes: z.record(z.string(), z.object({ id: z.string(), backup: z.string(), isComplete: z.boolean() })),
})
type Progress = z.infer<typeof progressSchema>

export const journalKey = ({
  node,
  volume,
  hostPath,
}: {
  readonly node: { readonly id: string }
  readonly volume: string
  readonly hostPath?: { readonly path: string }
}): string => `${node.id}/${hostPath?.path ?? volume}`

export function createRebuildJournal(
  { database, secrets }: Pick<Core['store'], 'database' | 'secrets'>,
  connectionId: string,
) {
  const document = storedDocument(database, `rebuild ${connectionId}`, progressSchema)
  const owner = owners.rebuild(connectionId)
  const read = (): Progress => document.read() ?? { scopes: [], nodes: {}, volumes: {} }
  const readSecretValues = () => stringMap.parse(JSON.parse(secrets.get(owner) ?? '{}'))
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
    /** Forgets a host path and the paths inside it. */
    forgetHostPath: (key: string): void => {
      const others = Object.entries(read().volumes).filter(([each]) => !isInFolder(each, key))
      document.write({ ...read(), volumes: Object.fromEntries(others) })
    },
    /**
     * Returns the database usernames and passwords that the restore stored in Docker secrets, by secret ID. A
     * resumed restore needs these values, and Docker never returns the value of a secret.
     */
    readLogins: readSecretValues,
    saveLogin: (secretId: string, value: string) =>
      secrets.save(owner, 0, JSON.stringify({ ...readSecretValues(), [secretId]: value })),
    /**
     * Marks a restore as finished, and clears the journal if no other restore is unfinished. Entries for
     * partly restored volumes are kept, so that a later restore does not start a service with incomplete
     * data.
     */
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
