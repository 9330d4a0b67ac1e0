// Copies a volume to another node in passes. Each pass copies and verifies only the changes since the previous pass.
import { hash } from 'node:crypto'
import { posix } from 'node:path'
import { AppError } from '#shared/errors.ts'
import { pause } from '#shared/util/pause.ts'
import { pluralize } from '#core/actions/previewText.ts'
import { isReservedName } from '../replaceData/replaceShareContents.ts'
import {
  hasSameAttributes,
  isUntouched,
  LIST_SCRIPT,
  parseFileList,
  type FileEntry,
  type FileList,
} from './fileList.ts'
import {
  attributesScript,
  BLOCK_BYTES,
  DRAIN_SCRIPT,
  FLUSH_SCRIPT,
  hasContent,
  hashScript,
  isLarge,
  listBlocks,
  packScripts,
  parseHashes,
  prepareScript,
  readBlocksScript,
  unpackScript,
  writeBlocksScript,
  type BlockSelection,
  type HashLookup,
} from './syncScripts.ts'
import { pipeScripts, prestartScripts, runScript, type Pipe, type VolumeShell } from './volumeShell.ts'

/** Slightly more than one second, because file timestamps are compared in whole seconds. */
const TIMESTAMP_RESOLUTION_MS = 1100

export interface PassOptions {
  /** True if the service is still running. A file that changes during this pass is copied in the next pass. */
  readonly isLive: boolean
  readonly signal: AbortSignal
  readonly onBytes?: (bytes: number) => void
}

export class VolumeSync {
  readonly #transfer: Pipe['transfer']
  #source: VolumeShell
  #target: VolumeShell
  readonly #zeroHash = hash('md5', Buffer.alloc(BLOCK_BYTES))
  /**
   * The source files that have been copied and verified. Each entry has the file's metadata from before the
   * copy.
   */
  #verified: FileList = new Map()
  #targetFiles: FileList = new Map()
  /** The block checksums of the large files on the target, by path. */
  readonly #targetBlocks = new Map<string, ReadonlyArray<string | null>>()

  /** The target must be empty. */
  constructor({ transfer, source, target }: Pipe) {
    this.#transfer = transfer
    this.#source = source
    this.#target = target
  }

  /** Starts the processes for the next copy pass early, so that their startup does not add to the downtime. */
  prestartPass(): void {
    this.#source = prestartScripts(this.#source, ['list', 'hash', 'list'])
    this.#target = prestartScripts(this.#target, ['prepare', 'hash', 'list'])
  }

  /** Sends nothing. Renews the login between the nodes if it has expired, and fails if the route is broken. */
  async checkRoute(signal: AbortSignal): Promise<void> {
    await this.#pipe('', DRAIN_SCRIPT, { isLive: false, signal })
  }

  /**
   * Copies the changes since the previous pass. If `isLive` is false, any remaining difference between the
   * source and the target is an error. Do not run another pass after an error.
   */
  async runPass(options: PassOptions): Promise<void> {
    const { isLive } = options
    const files = await listFiles(this.#source, options)
    const changed = new Map<string, FileEntry>()
    for (const [path, file] of files)
      if (!isUntouched(file, this.#verified.get(path)) || changed.has(file.linkTo ?? ''))
        changed.set(path, file)
    if (isLive && changed.size === 0 && files.size === this.#targetFiles.size) return
    const contents = selectContents([...changed.values()])
    const hashing = this.#hashSource(contents, options)
    const [sourceHash, written] = await Promise.all([
      hashing,
      this.#copySmallFiles(files, changed, options).then(() => this.#copyBlocks(contents, hashing, options)),
    ])
    const [targetHash, filesAfter] = await Promise.all([
      hashFiles(this.#target, written, options),
      isLive ? files : listFiles(this.#source, options),
      this.#applyAttributes(files, changed, options),
    ])

    const verified = new Map(
      [...files].filter(([path, file]) => hasSameAttributes(file, this.#targetFiles.get(path))),
    )
    for (const [file, blocks] of written) {
      const sums = listBlocks(file).map((block) => this.#knownHash(file, block))
      for (const block of blocks) sums[block] = targetHash(file, block)
      if (isLarge(file)) this.#targetBlocks.set(file.path, sums)
      if (sums.some((sum, block) => sum === null || sum !== sourceHash(file, block)))
        verified.delete(file.path)
    }
    this.#verified = verified
    if (!isLive) this.#assertComplete(filesAfter)
  }

  /**
   * Whether the target volume has changed since the last pass. Call this only while nothing writes to either
   * volume.
   * @param destination the folder that the copy was moved into. Entries such as `lost+found` are not moved.
   */
  async hasTargetChanged(signal: AbortSignal, destination?: VolumeShell): Promise<boolean> {
    const options = { isLive: false, signal }
    const shell = destination ?? this.#target
    const isMoved = ({ path }: FileEntry): boolean =>
      destination === undefined || !isReservedName(path.split('/')[1] ?? '')
    const before = new Map([...this.#targetFiles].filter(([, file]) => isMoved(file)))
    const files = [...(await listFiles(shell, options)).values()].filter(isMoved)
    if (files.length !== before.size || files.some((file) => !hasSameAttributes(file, before.get(file.path))))
      return true
    const lastSecond = [...before.values()].reduce((max, { ctime }) => Math.max(max, ctime), 0)
    const possiblyChanged = selectContents(
      files.filter((file) => file.ctime >= lastSecond || !isUntouched(file, before.get(file.path))),
    )
    const [source, target] = await Promise.all([
      hashFiles(this.#source, possiblyChanged, options),
      hashFiles(shell, possiblyChanged, options),
    ])
    return [...possiblyChanged].some(([file, blocks]) =>
      blocks.some((block) => source(file, block) === null || source(file, block) !== target(file, block)),
    )
  }

  /** The copy may run at the same time. If a file changes in between, the checksums differ. */
  async #hashSource(contents: BlockSelection, options: PassOptions): Promise<HashLookup> {
    if (!options.isLive || contents.size === 0) return hashFiles(this.#source, contents, options)
    // Make sure that any later write changes the file's ctime, which the next pass uses to detect changes:
    // - Wait for the next second, because ctimes are compared in whole seconds.
    // - Flush dirty pages, because a write to a dirty memory-mapped page does not update the ctime.
    await pause(TIMESTAMP_RESOLUTION_MS, options.signal)
    return hashFiles(this.#source, contents, options, FLUSH_SCRIPT)
  }

  #assertComplete(files: FileList): void {
    const differences =
      [...files.values()].filter((file) => !isUntouched(file, this.#verified.get(file.path))).length +
      [...this.#targetFiles.keys()].filter((path) => !files.has(path)).length
    if (differences === 0) return
    throw new AppError(
      'host.commandFailed',
      `The copy of ${this.#source.label} differs from the original in ${pluralize(differences, 'file')}.`,
      {
        hint: 'Check that nothing else writes to the volume, then try the move again.',
      },
    )
  }

  /**
   * Returns the checksum of a block on the target. An unwritten block counts as all zeros, so it already
   * matches an all-zero source block. Such blocks are not copied, which keeps sparse files sparse.
   */
  #knownHash({ path }: FileEntry, block: number): string | null {
    const sum = this.#targetBlocks.get(path)?.[block]
    return sum === undefined ? this.#zeroHash : sum
  }

  /**
   * Removes obsolete files from the target and creates folders, then copies the small files that have
   * changed.
   */
  async #copySmallFiles(files: FileList, changed: FileList, options: PassOptions): Promise<void> {
    const obsolete = [...this.#targetFiles.values()].filter(({ path, kind }) => {
      const file = changed.get(path)
      if (file === undefined) return !files.has(path)
      return kind === 'folder' ? file.kind !== 'folder' : !(isLarge(file) && this.#targetBlocks.has(path))
    })
    for (const { path } of obsolete) this.#targetBlocks.delete(path)
    const prepare = prepareScript(obsolete, [...changed.values()])
    const packs = packScripts(
      [...changed.values()].filter(
        (file) => file.kind !== 'folder' && file.linkTo === null && !isLarge(file),
      ),
    )
    if (packs.length === 0 && prepare !== '')
      await runScript(this.#target, { name: 'prepare', text: prepare }, options.signal)
    for (const [index, pack] of packs.entries())
      await this.#pipe(pack, `${index === 0 ? prepare : ''}\n${unpackScript(options.isLive)}`, options)
  }

  /**
   * Copies the changed blocks of large files. Returns those blocks, plus one block for each file that
   * `#copySmallFiles` copied.
   */
  async #copyBlocks(
    contents: BlockSelection,
    hashing: Promise<HashLookup>,
    options: PassOptions,
  ): Promise<BlockSelection> {
    const written = new Map(contents)
    for (const [file, blocks] of contents) {
      // A new file without holes is copied in full, so its copy does not have to wait for the checksums.
      if (!isLarge(file) || !(file.isSparse || this.#targetBlocks.has(file.path))) continue
      const sourceHash = await hashing
      // The last block is always copied, because truncating the file can change it.
      const isNeeded = (block: number): boolean =>
        block === blocks.length - 1 || sourceHash(file, block) !== this.#knownHash(file, block)
      written.set(file, blocks.filter(isNeeded))
    }
    const large = new Map([...written].filter(([file]) => isLarge(file)))
    if (large.size > 0) await this.#pipe(readBlocksScript(large), writeBlocksScript(large), options)
    return written
  }

  /** Sets owners, modes and times on the target. Then flushes the target to disk and refreshes `#targetFiles`. */
  async #applyAttributes(files: FileList, changed: FileList, { isLive, signal }: PassOptions): Promise<void> {
    // Replacing a file changes the modification time of its folder.
    const parents = [...changed.keys()].flatMap((path) => files.get(posix.dirname(path)) ?? [])
    const attributes = attributesScript([...new Set([...changed.values(), ...parents])])
    const text = [attributes, `{ ${FLUSH_SCRIPT}; } &`, LIST_SCRIPT, 'wait $!'].join('\n')
    this.#targetFiles = parseFileList(await runScript(this.#target, { name: 'list', text, isLive }, signal))
  }

  #pipe(read: string, write: string, { isLive, ...options }: PassOptions): Promise<void> {
    const pipe = { transfer: this.#transfer, source: this.#source, target: this.#target }
    return pipeScripts(pipe, { read, write, isLive }, options)
  }
}

const selectContents = (files: readonly FileEntry[]): BlockSelection =>
  new Map(files.filter(hasContent).map((file) => [file, listBlocks(file)]))

const listFiles = async (shell: VolumeShell, { isLive, signal }: PassOptions): Promise<FileList> =>
  parseFileList(await runScript(shell, { name: 'list', text: LIST_SCRIPT, isLive }, signal))

async function hashFiles(
  shell: VolumeShell,
  selection: BlockSelection,
  { isLive, signal }: PassOptions,
  scriptBefore = '',
): Promise<HashLookup> {
  if (selection.size === 0) return () => null
  const text = `${scriptBefore}\n${hashScript(selection)}`
  return parseHashes(selection, await runScript(shell, { name: 'hash', text, isLive }, signal))
}
