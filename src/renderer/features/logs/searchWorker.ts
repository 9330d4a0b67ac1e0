// Searches log lines off the main thread so that a slow pattern cannot freeze the UI.
import { toRegExp, findHits, type Hits, type LogSearch } from './searchHits.ts'

export interface SearchTask {
  readonly search: LogSearch
  readonly lines: readonly string[]
}
export type SearchResponse = readonly (Hits | null)[]
/** The worker sends `begun` when it starts a task, so that its startup time does not count toward the timeout. */
export type SearchMessage = 'begun' | SearchResponse

const post = (message: SearchMessage): void => {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- to the page that started this worker
  self.postMessage(message)
}

self.addEventListener('message', ({ data }: MessageEvent<SearchTask>) => {
  post('begun')
  const expression = toRegExp(data.search)
  post(data.lines.map((line) => findHits(expression, line)))
})
