// Keeps the SQLite databases of one backup consistent, and records the databases for which that is not possible.
// A database and its log match only if neither changes while both are read, so their writers are paused.
import { AppError } from '#shared/errors.ts'
import { runWithTimeout } from '#shared/util/withTimeout.ts'
import { formatList, pluralize } from '#core/actions/previewText.ts'
import { prestartScripts, type VolumeShell } from '../../storage/index.ts'
import { findDatabases, inspectDatabases, type SqliteDatabase } from './sqliteFiles.ts'

export const MAX_PAUSE_MS = 60_000
/** A new task, or the end of another backup's pause, can let a write through. */
const MAX_PAUSES = 3
/** Covers coarse file times and the delay of a request. */
const LOCAL_MARGIN_SECONDS = 5
/** The file server sets the times of a share's files with its own clock. */
const SHARE_MARGIN_SECONDS = 600
const MAX_NAMED_DATABASES = 20

const CHOOSE_PAUSE = 'Under “During the backup”, pause or stop the services.'
const CAUSES = {
  tooSlow: [`reading took longer than the pause limit of ${MAX_PAUSE_MS / 1000} s`, CHOOSE_PAUSE],
  notCopied: ['the node could not make a temporary copy', `Free up space on Docker’s disk. ${CHOOSE_PAUSE}`],
  otherWriter: [
    'writes continued while the containers were paused',
    'Stop the other program during backups.',
  ],
  woke: ['writes began during the backup', 'Back up again.'],
  singleFile: ['the mount does not include the journal', 'Mount the database’s folder instead of its file.'],
} as const
export type Cause = keyof typeof CAUSES

export interface SqliteSource {
  /** The volume name or host path. */
  readonly volume: string
  readonly isFile: boolean
  readonly isShared: boolean
  /** Returns null if the node has no image with a shell. */
  openShell(signal: AbortSignal): Promise<VolumeShell | null>
  whilePaused<T>(work: () => Promise<T>, signal: AbortSignal): Promise<T>
}

/** Reads the databases' files during the pause. Its slow setup, such as starting restic, runs before the pause. */
export type PreparedRead = (files: readonly string[], deadline: AbortSignal) => Promise<void>

export class SqliteGuard {
  readonly #source: SqliteSource
  readonly #startedAt = Date.now()
  readonly #inconsistent = new Map<string, Cause>()
  #pausedMs = 0
  #hasShell = true

  constructor(source: SqliteSource) {
    this.#source = source
  }

  /** Returns null if the node cannot run scripts. The backup then continues, and its result says so. */
  async openShell(signal: AbortSignal): Promise<VolumeShell | null> {
    const shell = await this.#source.openShell(signal)
    this.#hasShell = shell !== null
    return shell
  }

  /** A database counts as idle only if its last write is older than this, because file times are imprecise. */
  get marginSeconds(): number {
    return this.#source.isShared ? SHARE_MARGIN_SECONDS : LOCAL_MARGIN_SECONDS
  }

  /** Returns the databases that changed since the backup started. */
  findChanged(shell: VolumeShell, signal: AbortSignal): Promise<SqliteDatabase[]> {
    return findDatabases(shell, (Date.now() - this.#startedAt) / 1000 + this.marginSeconds, signal)
  }

  /** Returns null if the databases were read in a pause, and did not change meanwhile. */
  async readPaused(
    shell: VolumeShell,
    paths: readonly string[],
    prepare: () => Promise<PreparedRead>,
    signal: AbortSignal,
  ): Promise<Cause | null> {
    if (this.#source.isFile) return 'singleFile'
    for (let pauses = 0; pauses < MAX_PAUSES; pauses += 1) {
      const read = await prepare()
      const prestarted = prestartScripts(shell, ['inspect', 'inspect'])
      const readAndCompare = async (deadline: AbortSignal): Promise<Cause | null> => {
        const before = await inspectDatabases(prestarted, paths, deadline)
        await read(
          before.flatMap(({ files }) => files),
          deadline,
        )
        const after = await inspectDatabases(prestarted, paths, deadline)
        return before.every(({ version }, index) => version === after[index]?.version) ? null : 'otherWriter'
      }
      const cause = await this.#source.whilePaused(async () => {
        const start = performance.now()
        const result = await runWithTimeout(signal, MAX_PAUSE_MS, readAndCompare, () => 'tooSlow' as const)
        this.#pausedMs += performance.now() - start
        return result
      }, signal)
      if (cause !== 'otherWriter') return cause
    }
    return 'otherWriter'
  }

  markInconsistent(path: string, cause: Cause): void {
    this.#inconsistent.set(path, cause)
  }

  get isInconsistent(): boolean {
    return this.#inconsistent.size > 0
  }

  /**
   * Returns notes for the result of the backup.
   * @throws AppError `engine.conflict` if a database may be inconsistent
   */
  assertConsistent(): string[] {
    if (this.isInconsistent) throw this.#toError()
    if (!this.#hasShell) return ['not checked for SQLite databases, because the node could not run BusyBox']
    return this.#pausedMs === 0 ? [] : [`paused ${(this.#pausedMs / 1000).toFixed(1)} s for SQLite`]
  }

  /** The file names are in the hint, because alerts send the message to other systems. */
  #toError(): AppError {
    const { volume } = this.#source
    const causes = [...new Set(this.#inconsistent.values())].map((cause) => CAUSES[cause])
    const names = [...this.#inconsistent.keys()].map(
      (path) => volume + Buffer.from(path.slice('volume'.length), 'latin1').toString(),
    )
    return new AppError(
      'engine.conflict',
      `The backup of ${volume} was written, but ${pluralize(names.length, 'SQLite database')} in it may be corrupt: ${formatList(causes.map(([reason]) => reason))}.`,
      {
        hint: [
          `Affected: ${formatList(names, MAX_NAMED_DATABASES)}.`,
          ...causes.map(([, hint]) => hint),
        ].join(' '),
      },
    )
  }
}
