// Tracks the backups that Swarmdeck reports as usable. For each backup, it records which rule created the
// backup, whether the file is intact, and which data a restore produces.
import { z } from 'zod'
import { DESTINATION, type Destination, type Manifest } from './destination.ts'
import type { Violation } from './invariants.ts'
import { type Lab, retry } from './lab.ts'
import type { Swarmdeck } from './swarmdeck.ts'
import { type WorkloadName, workloadOf } from './workloads.ts'

export interface Backup {
  /** The path of the backup's manifest at the destination. */
  readonly path: string
  readonly workload: WorkloadName
  /** The volume name, or the service name for a database dump. */
  readonly name: string
  readonly node: string
  readonly createdAt: string
  /**
   * The name of the rule that created the backup, or `manual`. Null if the backup appeared during a test step
   * that did not request any backup.
   */
  readonly owner: string | null
  /** The IDs of the writes that the backup contains. Null if the backup is damaged or could not be restored. */
  readonly writes: ReadonlySet<string> | null
}

/** The schema is lenient, so that it also parses responses from older Swarmdeck versions. */
const backupListSchema = z.array(
  z.object({
    name: z.string(),
    state: z.string(),
    copies: z.array(
      z.object({
        path: z.string(),
        node: z.string(),
        fileProblem: z.unknown().optional(),
        tested: z.object({ passed: z.boolean() }).nullish(),
      }),
    ),
  }),
)

export async function listBackups(swarmdeck: Swarmdeck): Promise<z.infer<typeof backupListSchema>> {
  return backupListSchema.parse(await retry(() => swarmdeck.data('GET', '/api/backups')))
}

export class BackupLedger {
  /** Oldest first. */
  backups: readonly Backup[] = []
  readonly #lab: Lab
  readonly #swarmdeck: Swarmdeck
  readonly #destination: Destination
  #testRestoreCount = 0

  constructor(lab: Lab, swarmdeck: Swarmdeck, destination: Destination) {
    this.#destination = destination
    this.#lab = lab
    this.#swarmdeck = swarmdeck
  }

  /** Reloads the backup list and verifies all checksums. New backups are also restored to a temporary volume. */
  async refresh(owner: string | null): Promise<Violation[]> {
    const copies = (await listBackups(this.#swarmdeck)).flatMap((row) =>
      row.copies.map((copy) => ({ ...copy, name: row.name })),
    )
    const usableBackups = copies.filter(
      ({ fileProblem, tested }) => fileProblem === undefined && tested?.passed !== false,
    )
    const byPath = new Map(usableBackups.map((copy) => [copy.path, copy]))
    const violations: Violation[] = []
    const checks = new Map<string, Promise<unknown>>()
    const backups = await Promise.all(
      [...byPath.values()].map(async ({ path, name, node }) => {
        const trackedBackup = this.backups.find((backup) => backup.path === path)
        if (trackedBackup?.writes === null) return [trackedBackup]
        let backup = trackedBackup
        try {
          const manifest = await this.#destination.verify(path, checks)
          const workload = workloadOf(name)
          if (workload === undefined) throw new Error(`${name} does not belong to any workload`)
          backup ??= { path, workload, name, node, createdAt: manifest.createdAt, owner, writes: null }
          // When data moves to another volume or node, Swarmdeck lists the old backups under the new
          // location. Update the tracked backup's name and node to match.
          return [
            {
              ...backup,
              name,
              node,
              writes: trackedBackup?.writes ?? (await this.#restoreAndRead(backup, manifest)),
            },
          ]
        } catch (error) {
          violations.push({ invariant: 'backup-restores', detail: `${path}: ${String(error)}` })
          return backup === undefined ? [] : [{ ...backup, writes: null }]
        }
      }),
    )
    this.backups = backups.flat().toSorted((a, b) => a.createdAt.localeCompare(b.createdAt))
    return violations
  }

  async #restoreAndRead({ path, workload, name, node }: Backup, manifest: Manifest): Promise<Set<string>> {
    this.#testRestoreCount += 1
    const volume = `trial-${this.#testRestoreCount}`
    const { status, detail } = await this.#swarmdeck.act({
      kind: 'backup.restore',
      destination: DESTINATION,
      copy: path,
      name,
      into: { kind: 'newVolume', volume, node },
    })
    if (status !== 'succeeded') throw new Error(`the restore ${status}: ${detail}`)
    const writes = await this.#lab.readVolume(workload, { node, volume })
    await retry(() => this.#lab.docker(node, 'volume', 'rm', volume))
    const missing = await this.#destination.findMissingWrites(manifest, workload, writes)
    if (missing.length > 0) throw new Error(`a restore with plain restic lacks ${missing.length} writes`)
    return writes
  }
}
