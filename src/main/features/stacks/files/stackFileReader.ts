// Collects a stack's files from a local folder, within the size limits.
import { open, readFile, stat } from 'node:fs/promises'
import { posix, resolve } from 'node:path'
import { AppError } from '#shared/errors.ts'
import type { MountListing, StackFile, StackSource } from '#shared/model/swarm/stack.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { decodeUtf16Yaml } from '#shared/text/utf16.ts'
import { resolveLinks, type GitIndex } from '#core/git/gitIndex.ts'
import { isInsideFolder } from '#core/platform/paths.ts'
import { hashFolder } from './largeFolder.ts'
import { createMountLister, type ListMount, type MountContents } from './listMount.ts'

const MAX_FILE_BYTES = 5 * 1024 ** 2
const MAX_TOTAL_BYTES = 32 * 1024 ** 2
export const MAX_FILES = 400
/** Leaves room for the other files beside a folder of `MAX_FILES`. A source can have 500. */
const MAX_FILES_WITH_FOLDERS = 480
/** A mount up to this size is always read, because it may become configs. Swarm limits a config to 1000 KiB. */
export const SMALL_MOUNT = { files: 50, bytes: 1000 * 1024 }
export const MAX_LISTED_FILES = 1000

export class StackFileReader {
  readonly folder: string
  readonly #root: string
  readonly #index: GitIndex
  readonly #signal: AbortSignal
  readonly #files = new Map<string, StackFile>()
  readonly #mounts = new Map<
    string,
    MountContents & Pick<MountListing, 'read' | 'digests'> & { readonly realPath: string }
  >()
  readonly #listMount: ListMount
  #bytes = 0

  constructor(folder: string, root: string, index: GitIndex, signal: AbortSignal) {
    this.folder = folder
    this.#root = root
    this.#index = index
    this.#signal = signal
    this.#listMount = createMountLister(folder, root, index, signal)
  }

  contents(): Pick<StackSource, 'files' | 'listings'> {
    const listings = [...this.#mounts].map(
      ([path, { tracked, untracked, skippedLinks, modes, read, digests, hasAllTracked }]) => {
        const toPaths = (files: readonly { readonly name: string }[]) =>
          files.slice(0, MAX_LISTED_FILES).map(({ name }) => posix.join(path, name))
        const listing = {
          tracked: toPaths(tracked),
          untracked: toPaths(untracked),
          skippedLinks: toPaths(skippedLinks),
          read,
          ...(modes[0] && { modes: modes.map((each) => ({ ...each, path: posix.join(path, each.path) })) }),
          ...(digests && { digests }),
          ...(!hasAllTracked && { isPartial: true }),
        }
        return [path, listing] as const
      },
    )
    return {
      files: [...this.#files.values()],
      ...(listings.length > 0 && { listings: Object.fromEntries(listings) }),
    }
  }

  get(path: string): StackFile | undefined {
    return this.#files.get(path)
  }

  async readRequired(path: string): Promise<void> {
    await this.readOptional(path, 'compose')
    if (!this.#files.has(path))
      throw invalidPathError(
        `${path} in ${this.folder} cannot be read.`,
        'Check its permissions, or choose another file.',
      )
  }

  /**
   * Skips a file that is missing or outside the root folder. The Compose loader later reports it as missing.
   * @param role `compose` throws if the file is outside the root folder. `mount` also accepts a folder, and
   * only lists content that is not small.
   */
  async readOptional(path: string, role: 'compose' | 'file' | 'build' | 'mount'): Promise<void> {
    this.#signal.throwIfAborted()
    if ((role === 'mount' ? this.#mounts : this.#files).has(path)) return
    if (role === 'mount') await this.#index.fetch?.(resolve(this.folder, path))
    const fullPath = await resolveLinks(resolve(this.folder, path), this.#index)
    if (fullPath === null) return
    if (!isInsideFolder(this.#root, fullPath)) {
      if (role !== 'compose') return
      throw invalidPathError(
        `${path} points outside ${this.#root}.`,
        'Only files inside the folder are read. Copy the file into the folder and update the path that refers to it.',
      )
    }
    if (role === 'mount') {
      this.#mounts.set(path, { ...(await this.#listMount(fullPath)), read: 'none', realPath: fullPath })
      return this.#readMount(path, 'all', SMALL_MOUNT)
    }
    const stats = await stat(fullPath)
    if (!stats.isFile() || (role === 'build' && stats.size > SMALL_MOUNT.bytes)) return
    if (stats.size > MAX_FILE_BYTES)
      throw invalidPathError(`${path} is larger than ${formatPreciseBytes(MAX_FILE_BYTES)}.`, tooLargeHint)
    await this.#read(path, fullPath)
  }

  hasUnreadFolders(): boolean {
    return [...this.#mounts.values()].some(({ read }) => read !== 'all')
  }

  /** Reads a mounted folder's files. If they do not fit into the stack's files, it hashes them. */
  async readLargeFolder(path: string, which: 'all' | 'tracked'): Promise<void> {
    await this.#readMount(path, which, { files: MAX_FILES, bytes: MAX_TOTAL_BYTES })
    await this.#hashMount(path, which)
  }

  /** An earlier deploy or a choice can give any folder a volume, which then needs the folder's digest. */
  async hashUnreadFolders(): Promise<void> {
    for (const path of this.#mounts.keys()) await this.#hashMount(path, 'tracked')
  }

  async #hashMount(path: string, which: 'all' | 'tracked'): Promise<void> {
    const mount = this.#mounts.get(path)
    if (mount === undefined || ['all', which].includes(mount.read) || mount.digests?.[which]) return
    const { tracked, untracked, modes, isComplete } = await this.#listMount(mount.realPath, which)
    const files = [...tracked, ...untracked]
    if (!isComplete || files.length === 0 || files[0]?.name === '') return
    const digest = await hashFolder(files, this.#signal)
    if (digest === undefined) return
    // The first listing stops early.
    if (mount.digests?.all === undefined) mount.modes = modes
    mount.digests = { ...mount.digests, [which]: digest }
  }

  /** Reads all of the files or none, so that an incomplete folder is never deployed. */
  async #readMount(path: string, which: 'all' | 'tracked', limit: typeof SMALL_MOUNT): Promise<void> {
    const mount = this.#mounts.get(path)
    if (mount === undefined || (which === 'all' && !mount.isComplete)) return
    const listed = [...mount.tracked, ...(which === 'all' ? mount.untracked : [])]
    if (listed.length > limit.files) return
    const found = new Map<string, StackFile>()
    let bytes = 0
    for (const { name, realPath } of listed) {
      const filePath = posix.join(path, name)
      if (this.#files.has(filePath)) continue
      this.#signal.throwIfAborted()
      const size = (await stat(realPath).catch(() => null))?.size ?? Infinity
      bytes += size
      if (size > MAX_FILE_BYTES || bytes > Math.min(limit.bytes, MAX_TOTAL_BYTES - this.#bytes)) return
      const content = await readFile(realPath).catch(() => null)
      if (content === null) return
      found.set(filePath, stackFileOf(filePath, content))
    }
    if (this.#files.size + found.size > MAX_FILES_WITH_FOLDERS) return
    for (const [filePath, file] of found) this.#files.set(filePath, file)
    this.#bytes += bytes
    mount.read =
      mount.isComplete && listed.length === mount.tracked.length + mount.untracked.length ? 'all' : which
  }

  async #read(path: string, fullPath: string): Promise<void> {
    const file = await open(fullPath, 'r').catch((cause: unknown) => {
      throw invalidPathError(
        `${path} in ${this.folder} cannot be read.`,
        'Check the file’s permissions.',
        cause,
      )
    })
    try {
      const bytes = await file.readFile()
      this.#bytes += bytes.length
      if (this.#bytes > MAX_TOTAL_BYTES)
        throw invalidPathError(
          `The files total more than ${formatPreciseBytes(MAX_TOTAL_BYTES)}.`,
          tooLargeHint,
        )
      if (this.#files.size >= MAX_FILES)
        throw invalidPathError(`The stack has more than ${MAX_FILES} files.`, tooLargeHint)
      this.#files.set(path, stackFileOf(path, bytes))
    } finally {
      await file.close()
    }
  }
}

/** Decodes UTF-8 files and UTF-16 YAML files as text. Any other content is encoded as base64. */
export function stackFileOf(path: string, bytes: Uint8Array): StackFile {
  const utf16 = decodeUtf16Yaml(path, bytes)
  if (utf16 !== null) return { path, text: utf16, encoding: 'utf8' }
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const text = buffer.toString('utf8')
  const isText = !text.includes('\0') && Buffer.from(text, 'utf8').equals(buffer)
  return isText
    ? { path, text, encoding: 'utf8' }
    : { path, text: buffer.toString('base64'), encoding: 'base64' }
}

const tooLargeHint = 'Choose a folder that contains only one stack, or a single Compose file.'
export const invalidPathError = (message: string, hint: string, cause?: unknown): AppError =>
  new AppError('input.invalid', message, { hint, field: 'path', cause })
