// Keeps one restic container per cluster running while its users browse backups. It holds no keys between commands.
import type { ResticContainer } from '../restic/resticContainer.ts'
import { FolderReader } from './folderReader.ts'

const IDLE_TIMEOUT_MS = 2 * 60_000

export interface BrowseSession {
  readonly container: Pick<ResticContainer, 'stream'>
  readonly folders: FolderReader
  /**
   * Call this once.
   * @param isReusable false if the container may be broken or may still run a long command
   */
  readonly release: (isReusable: boolean) => void
}

type Container = Pick<ResticContainer, 'run' | 'stream' | 'toError' | 'close'>

interface Shared {
  readonly started: Promise<{ readonly container: Container; readonly folders: FolderReader }>
  users: number
  timer?: NodeJS.Timeout
}

export class BrowseSessions {
  /** The containers that new requests use, by connection ID. */
  readonly #current = new Map<string, Shared>()
  readonly #open = new Set<Shared>()

  get isIdle(): boolean {
    return this.#open.size === 0
  }

  /** @param start must not depend on one request's signal, because requests share the container */
  async acquire(connectionId: string, start: () => Promise<Container>): Promise<BrowseSession> {
    const shared = this.#current.get(connectionId) ?? {
      started: start().then((container) => ({ container, folders: new FolderReader(container) })),
      users: 0,
    }
    this.#current.set(connectionId, shared)
    this.#open.add(shared)
    clearTimeout(shared.timer)
    shared.users += 1
    const release = (isReusable: boolean): void => {
      shared.users -= 1
      if (!isReusable && this.#current.get(connectionId) === shared) this.#current.delete(connectionId)
      if (shared.users > 0) return
      if (this.#current.get(connectionId) !== shared) return void this.#close(shared)
      shared.timer = setTimeout(() => {
        this.#current.delete(connectionId)
        void this.#close(shared)
      }, IDLE_TIMEOUT_MS).unref()
    }
    try {
      return { ...(await shared.started), release }
    } catch (error) {
      release(false)
      throw error
    }
  }

  async close(): Promise<void> {
    this.#current.clear()
    await Promise.all([...this.#open].map((shared) => this.#close(shared)))
  }

  async #close(shared: Shared): Promise<void> {
    clearTimeout(shared.timer)
    if (this.#open.delete(shared)) await (await shared.started.catch(() => null))?.container.close()
  }
}
