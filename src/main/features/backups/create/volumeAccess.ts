// Gives a backup access to one volume on a node: mounts it, and pauses its writers.
import { hostname } from 'node:os'
import type { Host } from '#core/hosts/host.ts'
import { cleanUpScratch, isScratch } from '#core/containers/scratchContainers.ts'
import { type GetManager, listVolumeContainers, type VolumeContainer } from '../../storage/index.ts'
import type { DataInstance } from '../inventory/hostPathData.ts'
import { fileChangedError } from '../readErrors.ts'
import { MAX_PAUSE_MS, SqliteGuard, type SqliteSource } from '../sqlite/sqliteGuard.ts'
import type { TransferProgress } from '../transferProgress.ts'
import { withMountedVolume, type ReadOptions } from '../volumeFiles.ts'
import type { VolumeItem } from './backupPlan.ts'
import type { BackupContext } from './backUpVolume.ts'
import type { Pause } from './choosePause.ts'
import { UNPAUSE_MARGIN_MS } from './scheduleUnpause.ts'

type VolumeUse = VolumeItem['uses'][number]
type Read = Parameters<typeof withMountedVolume>[3]

export interface WatchedPause extends Pause {
  /** Called shortly before the limit, and must abort the read. If set, the read also fails if the pause ended early. */
  readonly onLimit?: () => void
}

const listUsers = async (
  host: Host,
  volume: string,
  signal: AbortSignal,
  manager?: GetManager,
): Promise<VolumeContainer[]> =>
  (await listVolumeContainers(await host.engine(signal), volume, signal, manager)).filter(
    (container) => container.running && !isScratch(container),
  )

export const listWriters: typeof listUsers = async (...args) =>
  (await listUsers(...args)).filter(({ readOnly }) => readOnly !== true)

/**
 * A container that someone else paused must stay paused afterward. If Swarmdeck runs in the container, whose
 * default hostname is its short ID, nobody would unpause it.
 */
export const isPausable = (
  { id, isPaused }: Pick<VolumeContainer, 'id' | 'isPaused'>,
  self = hostname(),
): boolean => isPaused !== true && id.slice(0, 12) !== self

export class VolumeAccess {
  readonly #reader: VolumeUse
  /** The reader, and the other nodes that use the same network share. */
  readonly #uses: readonly VolumeUse[]
  readonly #hidden: readonly string[]
  readonly #context: BackupContext
  readonly #setStatus: TransferProgress['setStatus']

  constructor(
    { volume, uses }: VolumeItem,
    { on, hidden }: { readonly on: DataInstance; readonly hidden: readonly string[] },
    context: BackupContext,
    { setStatus }: TransferProgress,
  ) {
    this.#reader = { volume: volume.name, on }
    this.#uses = [this.#reader, ...uses.filter((each) => each.on !== on)]
    this.#hidden = hidden
    this.#context = context
    this.#setStatus = setStatus
  }

  /** Yields the output of `read`, which gets a container that mounts the volume. */
  read(read: Read, pause: WatchedPause | null, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    let output = this.#mountAndRead(this.#reader, read, pause, signal)
    for (const use of pause === null ? [] : this.#uses.slice(1)) {
      const inner = output
      output = this.#mountAndRead(use, () => inner, pause, signal)
    }
    return output
  }

  async whilePaused<T>(work: () => Promise<T>, pause: WatchedPause, signal: AbortSignal): Promise<T> {
    const result = Promise.withResolvers<T>()
    async function* read(): AsyncGenerator<Uint8Array> {
      result.resolve(await work())
      yield* []
    }
    await this.read(read, pause, signal).next()
    return result.promise
  }

  /** Returns null if no container uses the volume. Read-only containers count, because a program outside Docker may write. */
  async createSqliteGuard(
    source: Pick<SqliteSource, 'isFile' | 'openShell'>,
    signal: AbortSignal,
  ): Promise<SqliteGuard | null> {
    const { volume, on } = this.#reader
    const users = await listUsers(
      await this.#context.tools.nodeHost(on.nodeId, signal),
      on.hostPath ?? volume,
      signal,
    )
    if (users.length === 0 && this.#uses.length === 1) return null
    return new SqliteGuard({
      volume,
      ...source,
      isShared: on.class === 'shared',
      whilePaused: (work, each) =>
        this.whilePaused(work, { limitMs: MAX_PAUSE_MS + UNPAUSE_MARGIN_MS }, each),
    })
  }

  async *#mountAndRead(
    use: VolumeUse,
    read: Read,
    pause: WatchedPause | null,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const { tools, onPaused } = this.#context
    const host = await tools.nodeHost(use.on.nodeId, signal)
    await tools.replicaJournal.resumeAbandoned?.([use.on.nodeId])
    await cleanUpScratch(await host.engine(signal), signal)
    const source = use.on.hostPath ?? use.volume
    const writers = pause === null ? [] : await listWriters(host, source, signal)
    const options: ReadOptions = {
      volume: use.volume,
      hidden: use === this.#reader ? this.#hidden : [],
      node: use.on,
      containers: writers
        .filter((each) => isPausable(each))
        .map(({ id, name, task }) => ({ id, name: task ? name.replace(/\..*/, '') : name })),
      pauseLimitMs: pause?.limitMs,
      tools,
      setStatus: this.#setStatus,
      onPaused: (containers) => onPaused(use.volume, use.on, containers),
    }
    const { limitMs = 0, onLimit } = pause ?? {}
    const describeWriters = async (): Promise<string> =>
      (await listWriters(host, source, signal))
        .map(({ id, isPaused }) => `${id} ${isPaused}`)
        .sort()
        .join()
    const readWithinLimit: Read = async function* (engine, helperId) {
      const before = await describeWriters()
      const timer = setTimeout(() => onLimit?.(), limitMs - UNPAUSE_MARGIN_MS)
      try {
        yield* read(engine, helperId)
      } finally {
        clearTimeout(timer)
      }
      // The timer stands still while this computer sleeps, and a container can be replaced or unpaused meanwhile.
      if ((await describeWriters()) !== before) throw fileChangedError(use.volume)
    }
    yield* withMountedVolume(host, options, signal, onLimit === undefined ? read : readWithinLimit)
  }
}
