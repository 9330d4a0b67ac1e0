// Searches log lines off the main thread so that a slow pattern cannot freeze the UI.
import { toRegExp, findHits, type Hits, type LogSearch } from './searchHits.ts'

export interface SearchTask {
  readonly search: LogSearch
  readonly lines: readonly string[]
}
export type SearchResponse = readonly (Hits | null)[]
/**
 * The worker sends `started` just before it searches. The search timeout starts with that message, so the time
 * needed to launch the worker does not count.
 */
export type SearchMessage = 'started' | SearchResponse

const post = (message: SearchMessage): void => {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- workers have no target origin
  self.postMessage(message)
}

self.addEventListener('message', ({ data }: MessageEvent<SearchTask>) => {
  post('started')
  const expression = toRegExp(data.search)
  post(data.lines.map((line) => findHits(expression, line)))
})
