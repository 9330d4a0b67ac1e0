// The backup destination of a run. The test reads it without Swarmdeck.
import { execFile } from 'node:child_process'
import { hash } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join, posix } from 'node:path'
import { promisify } from 'node:util'
import { z } from 'zod'
import type { DestinationDraft } from '#shared/model/data/backupDestination.ts'
import { type LabS3, startLabS3 } from '#testing/backups/labS3.ts'
import { createPlainRestic, type PlainRestic } from '#testing/backups/plainRestic.ts'
import type { Lab } from './lab.ts'
import { BULK_PREFIX, READ_FILES, type WorkloadName } from './workloads.ts'

export const DESTINATION = 'disk'
export const destinationKinds = ['folder', 'incremental'] as const
export type DestinationKind = (typeof destinationKinds)[number]

const PASSPHRASE = 'correct horse battery'
const execute = promisify(execFile)

const manifestSchema = z.object({
  kind: z.string(),
  createdAt: z.string(),
  file: z.string(),
  sha256: z.string(),
  restic: z.object({ repository: z.string() }).optional(),
})
export type Manifest = z.infer<typeof manifestSchema>

export class Destination {
  readonly draft: DestinationDraft
  /** Null if the destination is a folder. */
  readonly s3: LabS3 | null
  readonly #lab: Lab
  readonly #restic: PlainRestic | null

  static async open(lab: Lab, kind: DestinationKind): Promise<Destination> {
    if (kind === 'incremental') return new Destination(lab, await startLabS3(lab.folder))
    await lab.control('disk', '512m')
    return new Destination(lab, null)
  }

  private constructor(lab: Lab, s3: LabS3 | null) {
    this.#lab = lab
    this.s3 = s3
    this.#restic = s3 === null ? null : createPlainRestic(s3, PASSPHRASE)
    this.draft =
      s3 === null
        ? { name: DESTINATION, place: { kind: 'folder', path: lab.destination } }
        : {
            name: DESTINATION,
            place: s3.place,
            secretKey: s3.secretKey,
            passphrase: PASSPHRASE,
            incremental: true,
          }
  }

  /**
   * Reads a manifest, and throws unless the backup's data is intact.
   * @param checks the running checks by repository, because one check covers all of a repository's backups
   */
  async verify(path: string, checks: Map<string, Promise<unknown>>): Promise<Manifest> {
    const manifest = manifestSchema.parse(JSON.parse((await this.#read(path)).toString()))
    const repository = manifest.restic?.repository
    if (this.s3 !== null && repository === undefined) throw new Error('the backup is not incremental')
    // restic names each file after its SHA-256.
    const folder = repository === undefined ? posix.dirname(path) : `${repository}/snapshots`
    if (hash('sha256', await this.#read(`${folder}/${manifest.file}`)) !== manifest.sha256)
      throw new Error('the file does not match the checksum in its manifest')
    if (this.#restic === null || repository === undefined) return manifest
    if (!checks.has(repository)) checks.set(repository, this.#restic(repository, 'check', '--read-data'))
    await checks.get(repository)
    return manifest
  }

  /** Restores an incremental backup with plain restic. Returns the expected writes that it lacks. */
  async findMissingWrites(
    { kind, sha256, restic }: Manifest,
    workload: WorkloadName,
    expected: ReadonlySet<string>,
  ): Promise<string[]> {
    if (this.#restic === null || restic === undefined) return []
    const target = mkdtempSync(join(this.#lab.folder, 'restored-'))
    try {
      await this.#restic(restic.repository, 'restore', sha256, '--target', target)
      // Only a running PostgreSQL can read the files of a stopped database.
      if (workload === 'db' && kind === 'volume') return []
      const script = workload === 'db' ? 'cat dump.sql' : `cd volume; ${READ_FILES}`
      const { stdout } = await execute('sh', ['-ec', script], { cwd: target, maxBuffer: 256 << 20 })
      const lines = new Set(stdout.split('\n'))
      // The database computes the ID of its bulk data, so the ID is not in the dump.
      return [...expected].filter(
        (id) => !lines.has(id) && !(workload === 'db' && id.startsWith(BULK_PREFIX)),
      )
    } finally {
      rmSync(target, { recursive: true })
    }
  }

  async #read(path: string): Promise<Buffer> {
    if (this.s3 === null) return readFileSync(join(this.#lab.destination, path))
    const content = await this.s3.client.getObjectArrayBuffer(`${this.s3.place.folder}/${path}`)
    if (content === null) throw new Error(`${path} does not exist`)
    return Buffer.from(content)
  }
}
