// Searches log lines off the main thread so that a slow pattern cannot freeze the UI.
import { expressionOf, findHits, type Hits, type LogSearch } from './searchHits.ts'

export interface SearchTask {
  readonly search: LogSearch
  readonly lines: readonly string[]
}
export type SearchAnswer = readonly (Hits | null)[]
/** `begun` precedes each response, so that worker startup does not count toward the timeout. */
export type SearchNews = 'begun' | SearchAnswer

const tell = (news: SearchNews): void => {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- to the page that started this worker
  self.postMessage(news)
}

self.addEventListener('message', ({ data }: MessageEvent<SearchTask>) => {
  tell('begun')
  const expression = expressionOf(data.search)
  tell(data.lines.map((line) => findHits(expression, line)))
})
