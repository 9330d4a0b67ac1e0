// Keeps search results up to date as a log grows. A web worker searches the lines in batches. If a regular
// expression takes too long, the worker is terminated.
import { liveValue, type LiveValue } from '#api/liveValue.ts'
import type { DisplayLine } from './logBuffer.ts'
import type { Hits, LogSearch } from './searchHits.ts'
import type { SearchResponse, SearchMessage, SearchTask } from './searchWorker.ts'

export interface SearchResults {
  /** The match positions for each line key. During a new search, these are still the previous results. */
  readonly hits: ReadonlyMap<number, Hits>
  readonly state: 'searching' | 'done' | 'stopped'
}

export interface Searcher {
  /** Only one search may run at a time. */
  search(task: SearchTask, onMessage: (message: SearchMessage) => void): void
  /** Terminates the worker, even during a search. */
  end(): void
}

/** The time limit for the worker to match a regular expression against one batch of lines. */
export const REGEX_TIMEOUT_MS = 2_000
const BATCH_LINES = 5_000
const BATCH_CHARS = 1_000_000

const NO_RESULTS: SearchResults = { hits: new Map(), state: 'done' }

export class LineSearch {
  readonly #results = liveValue<SearchResults>(NO_RESULTS)
  readonly #startSearcher: () => Searcher
  #searcher: Searcher | null = null
  #isBusy = false
  #timer: ReturnType<typeof setTimeout> | undefined
  #search: LogSearch | null = null
  #hits = new Map<number, Hits>()
  #queuedLines: DisplayLine[] = []
  /**
   * The key of the last line queued for searching. Any line with a higher key is new. Timestamps would not
   * work for this, because a line can arrive late.
   */
  #lastQueuedKey = -1

  constructor(startSearcher: () => Searcher) {
    this.#startSearcher = startSearcher
  }

  get results(): LiveValue<SearchResults> {
    return this.#results
  }

  /**
   * Searches the lines that were added since the last call. Passing a different `search` object restarts the
   * search from the first line, so callers must memoize it. Passing null clears the results.
   */
  update(search: LogSearch | null, lines: readonly DisplayLine[]): void {
    if (search !== this.#search) {
      this.#search = search
      this.#reset()
    }
    if (search === null || this.#results.get().state === 'stopped') return
    let highestKey = this.#lastQueuedKey
    for (const line of lines) {
      if (line.key <= this.#lastQueuedKey) continue
      this.#queuedLines.push(line)
      highestKey = Math.max(highestKey, line.key)
    }
    this.#lastQueuedKey = highestKey
    this.#prune(lines)
    if (!this.#isBusy) this.#searchNextBatch()
  }

  close(): void {
    this.#search = null
    this.#reset()
    this.#terminateWorker()
  }

  #reset(): void {
    // Cancel the previous search if it is still running.
    if (this.#isBusy) this.#terminateWorker()
    this.#hits = new Map()
    this.#queuedLines = []
    this.#lastQueuedKey = -1
    this.#results.set(this.#search === null ? NO_RESULTS : { ...this.#results.get(), state: 'searching' })
  }

  #searchNextBatch(): void {
    const { lines, rest } = takeBatch(this.#queuedLines)
    this.#queuedLines = rest
    if (this.#search === null || lines.length === 0) {
      if (this.#results.get().state === 'searching') this.#publish()
      return
    }
    this.#searcher ??= this.#startSearcher()
    this.#isBusy = true
    const task = { search: this.#search, lines: lines.map((line) => line.text) }
    this.#searcher.search(task, (message) => {
      if (message === 'started') {
        if (task.search.isRegex) this.#timer = setTimeout(() => this.#handleTimeout(), REGEX_TIMEOUT_MS)
        return
      }
      clearTimeout(this.#timer)
      this.#isBusy = false
      this.#addResults(lines, message)
      this.#searchNextBatch()
    })
  }

  #handleTimeout(): void {
    this.#terminateWorker()
    this.#queuedLines = []
    this.#results.set({ ...this.#results.get(), state: 'stopped' })
  }

  #addResults(lines: readonly DisplayLine[], response: SearchResponse): void {
    let hasNewHits = false
    for (const [index, line] of lines.entries()) {
      const hits = response[index]
      if (hits === null || hits === undefined) continue
      this.#hits.set(line.key, hits)
      hasNewHits = true
    }
    if (hasNewHits && this.#results.get().state === 'done') this.#publish()
  }

  #publish(): void {
    this.#results.set({ hits: new Map(this.#hits), state: 'done' })
  }

  /** Removes matches for lines that the buffer has dropped. */
  #prune(lines: readonly DisplayLine[]): void {
    if (this.#hits.size <= lines.length * 1.5) return
    const bufferedKeys = new Set(lines.map((line) => line.key))
    for (const key of this.#hits.keys()) if (!bufferedKeys.has(key)) this.#hits.delete(key)
  }

  #terminateWorker(): void {
    clearTimeout(this.#timer)
    this.#isBusy = false
    this.#searcher?.end()
    this.#searcher = null
  }
}

function takeBatch(waiting: DisplayLine[]): { readonly lines: DisplayLine[]; readonly rest: DisplayLine[] } {
  let characters = 0
  let count = 0
  for (const line of waiting) {
    if (count > 0 && (count >= BATCH_LINES || characters + line.text.length > BATCH_CHARS)) break
    characters += line.text.length
    count += 1
  }
  return { lines: waiting.slice(0, count), rest: waiting.slice(count) }
}
