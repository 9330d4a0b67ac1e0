// Searches the loaded log lines in a worker.
import { useEffect, useMemo } from 'react'
import { useLiveValue } from '#api/clusterHooks.ts'
import type { LogBuffer, DisplayLine } from './logBuffer.ts'
import { LineSearch, type SearchResults, type Searcher } from './lineSearch.ts'
import { findPatternError, type LogSearch, type PatternError } from './searchHits.ts'
import type { SearchMessage } from './searchWorker.ts'

function startSearcher(): Searcher {
  const worker = new Worker(new URL('./searchWorker.ts', import.meta.url), { type: 'module' })
  let listener: (message: SearchMessage) => void = () => {}
  worker.addEventListener('message', ({ data }: MessageEvent<SearchMessage>) => listener(data))
  return {
    search(task, onMessage) {
      listener = onMessage
      // oxlint-disable-next-line unicorn/require-post-message-target-origin -- workers have no target origin
      worker.postMessage(task)
    },
    end: () => worker.terminate(),
  }
}

export interface LineSearchState extends SearchResults {
  /** Set if the pattern is invalid. The results then come from the last valid pattern. */
  readonly patternError: PatternError | null
}

export function useLineSearch(
  buffer: LogBuffer,
  lines: readonly DisplayLine[],
  { text, isRegex, matchCase }: LogSearch,
): LineSearchState {
  const query = useMemo(() => ({ text, isRegex, matchCase }), [text, isRegex, matchCase])
  const patternError = useMemo(() => findPatternError(query), [query])
  // Create a new search for each buffer, because line keys are unique only within a buffer.
  const search = useMemo(() => ({ buffer, lines: new LineSearch(startSearcher) }), [buffer]).lines
  useEffect(() => () => search.close(), [search])
  useEffect(() => {
    if (patternError === null) search.update(query.text === '' ? null : query, lines)
  }, [search, query, patternError, lines])
  return { ...useLiveValue(search.results), patternError }
}
