// Keeps search results up to date as a log grows. Lines are sent to a worker in batches, and the worker is terminated if
// it does not respond in time.
import { liveValue, type LiveValue } from '../../api/liveValue.ts'
import type { ShownLine } from './logBuffer.ts'
import type { Hits, LogSearch } from './searchHits.ts'
import type { SearchAnswer, SearchNews, SearchTask } from './searchWorker.ts'

export interface Found {
  /** Matches by line key. The previous results remain until a new search finishes. */
  readonly hits: ReadonlyMap<number, Hits>
  readonly state: 'searching' | 'done' | 'stopped'
}

export interface Searcher {
  /** Only one task may run at a time. */
  search(task: SearchTask, told: (news: SearchNews) => void): void
  /** Also interrupts a running task. */
  end(): void
}

/** Applies per batch, from when the worker starts it. Plain text searches need no timeout. */
export const patience = 2_000
const mostLines = 5_000
const mostCharacters = 1_000_000

const nothing: Found = { hits: new Map(), state: 'done' }

export class LineSearch {
  readonly #found = liveValue<Found>(nothing)
  readonly #startSearcher: () => Searcher
  #searcher: Searcher | null = null
  #isBusy = false
  #timer: ReturnType<typeof setTimeout> | undefined
  #search: LogSearch | null = null
  #hits = new Map<number, Hits>()
  #waiting: ShownLine[] = []
  /** The highest queued key. Keys follow arrival order, so late lines are not skipped. */
  #taken = -1

  constructor(startSearcher: () => Searcher) {
    this.#startSearcher = startSearcher
  }

  get found(): LiveValue<Found> {
    return this.#found
  }

  /** Searches any new lines. @param search must be referentially stable; null clears the search */
  look(search: LogSearch | null, lines: readonly ShownLine[]): void {
    if (search !== this.#search) {
      this.#search = search
      this.#begin()
    }
    if (search === null || this.#found.get().state === 'stopped') return
    let newest = this.#taken
    for (const line of lines) {
      if (line.key <= this.#taken) continue
      this.#waiting.push(line)
      newest = Math.max(newest, line.key)
    }
    this.#taken = newest
    this.#forget(lines)
    if (!this.#isBusy) this.#next()
  }

  close(): void {
    this.#search = null
    this.#begin()
    this.#end()
  }

  #begin(): void {
    // The running task belongs to the previous search.
    if (this.#isBusy) this.#end()
    this.#hits = new Map()
    this.#waiting = []
    this.#taken = -1
    this.#found.set(this.#search === null ? nothing : { ...this.#found.get(), state: 'searching' })
  }

  #next(): void {
    const { lines, rest } = portion(this.#waiting)
    this.#waiting = rest
    if (this.#search === null || lines.length === 0) {
      if (this.#found.get().state === 'searching') this.#show()
      return
    }
    this.#searcher ??= this.#startSearcher()
    this.#isBusy = true
    const task = { search: this.#search, lines: lines.map((line) => line.text) }
    this.#searcher.search(task, (news) => {
      if (news === 'begun') {
        if (task.search.isRegex) this.#timer = setTimeout(() => this.#stop(), patience)
        return
      }
      clearTimeout(this.#timer)
      this.#isBusy = false
      this.#take(lines, news)
      this.#next()
    })
  }

  #stop(): void {
    this.#end()
    this.#waiting = []
    this.#found.set({ ...this.#found.get(), state: 'stopped' })
  }

  #take(lines: readonly ShownLine[], answer: SearchAnswer): void {
    let isNew = false
    for (const [index, line] of lines.entries()) {
      const hits = answer[index]
      if (hits === null || hits === undefined) continue
      this.#hits.set(line.key, hits)
      isNew = true
    }
    if (isNew && this.#found.get().state === 'done') this.#show()
  }

  #show(): void {
    this.#found.set({ hits: new Map(this.#hits), state: 'done' })
  }

  /** Removes matches for lines that the buffer has dropped. */
  #forget(lines: readonly ShownLine[]): void {
    if (this.#hits.size <= lines.length * 1.5) return
    const kept = new Set(lines.map((line) => line.key))
    for (const key of this.#hits.keys()) if (!kept.has(key)) this.#hits.delete(key)
  }

  #end(): void {
    clearTimeout(this.#timer)
    this.#isBusy = false
    this.#searcher?.end()
    this.#searcher = null
  }
}

function portion(waiting: ShownLine[]): { readonly lines: ShownLine[]; readonly rest: ShownLine[] } {
  let characters = 0
  let count = 0
  for (const line of waiting) {
    if (count > 0 && (count >= mostLines || characters + line.text.length > mostCharacters)) break
    characters += line.text.length
    count += 1
  }
  return { lines: waiting.slice(0, count), rest: waiting.slice(count) }
}
