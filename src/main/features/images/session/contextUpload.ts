// Serves a build's Dockerfile and context to BuildKit, so that only changed files are sent, and reports the progress.
import { hash } from 'node:crypto'
import { posix } from 'node:path'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { pluralize } from '#core/actions/previewText.ts'
import { isCopiedBy } from '#core/compose/dockerfileStages.ts'
import { createFileEntry, type TarEntry } from '#core/docker/tar.ts'
import { findContextFile, type BuildContext } from '../buildContext.ts'
import { getChecksum, readChecked } from '../contextChecksums.ts'
import { syncFiles, type SyncSource } from './fileSync.ts'
import type { GrpcMethod } from './grpcServer.ts'

const PROGRESS_INTERVAL_MS = 3000
const LARGE_UPLOAD_BYTES = 50 * 1024 ** 2
const NS_PER_MS = 1_000_000
const MAX_REMEMBERED_CONTEXTS = 20

/**
 * Files from Git or an upload have no times of their own. They get the time of the build that first sent their content,
 * so that BuildKit recognizes them. This has those times by node and shared key, and then by path and checksum.
 */
const sentTimes = new Map<string, ReadonlyMap<string, number>>()

export interface UploadOptions {
  readonly context: BuildContext
  readonly dockerfile: string
  /** Names the build across its versions. */
  readonly cacheKey: string
  /** The build node's name. */
  readonly node: string
  /** Receives a suggestion that should outlast the log. */
  readonly advise?: ((text: string) => void) | undefined
  readonly onSent?: (bytes: number) => void
}

export class ContextUpload {
  readonly sharedKey: string
  /** Set if the upload failed on this side. BuildKit then reports only a broken transfer. */
  error: unknown
  /**
   * True if the node's copy is not the one that this process last sent. Another client may have built other content
   * since, so the remembered times could be too old for a compiler's cache. A new upload uses the current time.
   */
  needsRetry = false
  readonly #options: UploadOptions
  readonly #log: (line: string) => void
  readonly #isRetry: boolean

  /** A retry reuses no times, so it never needs another retry. */
  constructor(options: UploadOptions, log: (line: string) => void, isRetry = false) {
    this.#isRetry = isRetry
    this.sharedKey = hash('sha256', `swarmdeck:${options.cacheKey}`)
    this.#options = options
    this.#log = log
  }

  readonly serve: GrpcMethod = async (call) => {
    const { context, dockerfile } = this.#options
    const timeOf = async (entry: TarEntry) => BigInt(await getChecksum(entry))
    const sendSmall = async (entries: readonly TarEntry[]) =>
      (await syncFiles(call, { entries, timeOf, read: readChecked })) ? 'ok' : 'internal'
    try {
      if (call.metadata('dir-name')[0] === 'context') {
        // Each version of BuildKit encodes paths that are not ASCII differently. Sending more than it needs is harmless.
        const sources = call.metadata('followpaths-encoded').length > 0 ? [] : call.metadata('followpaths')
        const visible = context.entries.filter(({ isIgnored }) => isIgnored !== true)
        const entries = selectEntries(visible, sources)
        // BuildKit before 0.12 requests .dockerignore separately. That must not count as sending the context.
        if (sources.join() === '.dockerignore') return await sendSmall(entries)
        return (await this.#sendContext((source) => syncFiles(call, source), entries)) ? 'ok' : 'internal'
      }
      if (call.metadata('dir-name')[0] !== 'dockerfile') return 'notFound'
      const name = posix.basename(dockerfile)
      const file = findContextFile(context, dockerfile)
      return await sendSmall([
        ...(file ? [{ ...file, path: name }] : []),
        // The context is already filtered. This file keeps BuildKit from applying .dockerignore again.
        createFileEntry(`${name}.dockerignore`, Buffer.from('#\n')),
      ])
    } catch (error) {
      this.error ??= error
      return 'internal'
    }
  }

  async #sendContext(
    sync: (source: SyncSource) => Promise<boolean>,
    entries: readonly TarEntry[],
  ): Promise<boolean> {
    const key = `${this.#options.node}:${this.sharedKey}`
    const earlier = this.#isRetry ? undefined : sentTimes.get(key)
    const [times, reused] = [new Map<string, number>(), new Set<TarEntry>()]
    sentTimes.delete(key)
    const nowMs = Date.now()
    const requested: TarEntry[] = []
    let [totalBytes, sentBytes, reportedAtMs, isAdvised] = [0, 0, nowMs, false]
    const advise = () => {
      const text = isAdvised || totalBytes < LARGE_UPLOAD_BYTES ? null : suggestIgnore(requested, totalBytes)
      if (text !== null) (this.#options.advise ?? this.#log)(text)
      isAdvised ||= text !== null
    }
    const report = (bytes: number) => {
      sentBytes += bytes
      if (Date.now() - reportedAtMs < PROGRESS_INTERVAL_MS) return
      reportedAtMs = Date.now()
      advise()
      this.#log(`Sending files: ${formatPreciseBytes(sentBytes)} of ${formatPreciseBytes(totalBytes)}`)
    }
    const isComplete = await sync({
      entries,
      timeOf: async (entry) => {
        const checksum = await getChecksum(entry)
        // BuildKit compares times instead of content, so the checksum is encoded in the time's last digits.
        if (entry.mtime)
          return BigInt(entry.mtime.getTime()) * BigInt(NS_PER_MS) + BigInt(checksum % NS_PER_MS)
        const version = `${entry.path}\0${entry.mode}\0${sizeOf(entry)}\0${checksum}`
        if (earlier?.has(version)) reused.add(entry)
        times.set(version, earlier?.get(version) ?? nowMs)
        return BigInt(times.get(version) ?? nowMs) * BigInt(NS_PER_MS)
      },
      onRequest: (entry) => {
        this.needsRetry ||= reused.has(entry)
        if (this.needsRetry) throw new Error('The node has another copy of the files.')
        requested.push(entry)
        totalBytes += sizeOf(entry)
      },
      read: async function* (entry) {
        for await (const chunk of readChecked(entry)) {
          yield chunk
          report(chunk.length)
        }
      },
    })
    if (!isComplete) return false
    if (times.size > 0) sentTimes.set(key, times)
    for (const old of [...sentTimes.keys()].slice(0, -MAX_REMEMBERED_CONTEXTS)) sentTimes.delete(old)
    advise()
    this.#options.onSent?.(totalBytes)
    this.#log(`Sent ${pluralize(requested.length, 'file')}, ${formatPreciseBytes(totalBytes)}`)
    return true
  }
}

const sizeOf = ({ content }: TarEntry): number => (content.kind === 'file' ? content.size : 0)

/** Returns the entries that the sources of `COPY` need. If a source is hard to match or leads through a link, that is all. */
function selectEntries(entries: readonly TarEntry[], sources: readonly string[]): readonly TarEntry[] {
  if (sources.length === 0 || sources.some((source) => /\*\*|[\\[]|[^ -~]|(^|\/)\.\.(\/|$)/.test(source)))
    return entries
  const patterns = sources.map((source) => source.split('/').filter((part) => part !== '' && part !== '.'))
  const isOnTheWay = ({ path }: TarEntry) => {
    const depth = path.split('/').length
    return patterns.some(
      (parts) => depth <= parts.length && isCopiedBy(parts.slice(0, depth).join('/'), path),
    )
  }
  if (entries.some((entry) => entry.content.kind === 'link' && isOnTheWay(entry))) return entries
  return entries.filter(
    (entry) =>
      sources.some((source) => isCopiedBy(source, entry.path)) ||
      (entry.content.kind === 'folder' && isOnTheWay(entry)),
  )
}

/** Returns null unless one folder makes up most of the upload. */
function suggestIgnore(entries: readonly TarEntry[], totalBytes: number): string | null {
  const toFolder = ({ path }: TarEntry) =>
    /^(?:.*?\/)??(?:node_modules|\.?venv)(?=\/)|^[^/]+(?=\/)/.exec(path)?.[0]
  for (const [folder, files] of Map.groupBy(entries, toFolder)) {
    const bytes = files.reduce((sum, entry) => sum + sizeOf(entry), 0)
    if (folder !== undefined && bytes > totalBytes / 2)
      return `${folder} adds ${formatPreciseBytes(bytes)} to the upload. If the image does not need it, add it to .dockerignore.`
  }
  return null
}
