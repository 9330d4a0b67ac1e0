// Caches the folders of snapshots. Each start of restic takes about a second, so the subfolders of an opened folder
// are listed in advance.
import { joinPath } from '#shared/model/containers/containerFile.ts'
import type { ResticContainer } from '../restic/resticContainer.ts'
import { listPaths, type Listing, type SnapshotRef } from './listPaths.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'

const MAX_PREFETCHED_FOLDERS = 100
const MAX_CACHED_ENTRIES = 50_000
const LIST_TIMEOUT_MS = 5 * 60_000

type Container = Pick<ResticContainer, 'run' | 'toError'>

export class FolderReader {
  readonly #container: Container
  /** By snapshot ID and path, oldest first. */
  readonly #cache = new Map<string, Listing>()
  #cachedEntries = 0
  #prefetch: { readonly keys: readonly string[]; readonly done: Promise<unknown> } | null = null

  constructor(container: Container) {
    this.#container = container
  }

  /** Returns undefined if the path does not exist. */
  async list(snapshot: SnapshotRef, path: string, signal: AbortSignal): Promise<Listing | undefined> {
    const key = snapshot.id + path
    if (this.#prefetch?.keys.includes(key) === true) await this.#prefetch.done
    const listing = this.#cache.get(key) ?? (await this.#read(snapshot, [path], signal)).get(path)
    if (listing !== undefined) this.#prefetchSubfolders(snapshot, path, listing)
    return listing
  }

  #prefetchSubfolders(snapshot: SnapshotRef, path: string, { files }: Listing): void {
    const paths = files
      .flatMap(({ kind, name }) => (kind === 'folder' ? joinPath(path, name) : []))
      .slice(0, MAX_PREFETCHED_FOLDERS)
      .filter((each) => !this.#cache.has(snapshot.id + each))
    if (this.#prefetch !== null || paths.length === 0) return
    this.#prefetch = {
      keys: paths.map((each) => snapshot.id + each),
      // If this fails, `list` repeats the request and reports the error.
      done: this.#read(snapshot, paths)
        .catch(() => {})
        .finally(() => (this.#prefetch = null)),
    }
  }

  async #read(
    snapshot: SnapshotRef,
    paths: readonly string[],
    signal?: AbortSignal,
  ): Promise<Map<string, Listing>> {
    const deadline = withTimeout(signal, LIST_TIMEOUT_MS)
    const listings = await listPaths(this.#container, snapshot, paths, deadline)
    for (const [path, listing] of listings) {
      // A folder that shared the limit with others may fit when it is listed alone.
      if ((listing.truncated && paths.length > 1) || this.#cache.has(snapshot.id + path)) continue
      this.#cache.set(snapshot.id + path, listing)
      this.#cachedEntries += listing.files.length + 1
    }
    for (const [key, { files }] of this.#cache) {
      if (this.#cachedEntries <= MAX_CACHED_ENTRIES) break
      this.#cache.delete(key)
      this.#cachedEntries -= files.length + 1
    }
    return listings
  }
}
