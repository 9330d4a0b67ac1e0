// Searches the loaded log lines in a worker.
import { useEffect, useMemo } from 'react'
import { useLiveValue } from '../../api/cluster.ts'
import type { LogBuffer, ShownLine } from './logBuffer.ts'
import { LineSearch, type Found, type Searcher } from './lineSearch.ts'
import { faultOf, type LogSearch, type PatternFault } from './searchHits.ts'
import type { SearchNews } from './searchWorker.ts'

function startSearcher(): Searcher {
  const worker = new Worker(new URL('./searchWorker.ts', import.meta.url), { type: 'module' })
  let give: (news: SearchNews) => void = () => {}
  worker.addEventListener('message', ({ data }: MessageEvent<SearchNews>) => give(data))
  return {
    search(task, told) {
      give = told
      // oxlint-disable-next-line unicorn/require-post-message-target-origin -- workers have no target origin
      worker.postMessage(task)
    },
    end: () => worker.terminate(),
  }
}

export interface LineSearchState extends Found {
  /** If set, the matches are those of the last valid pattern. */
  readonly fault: PatternFault | null
}

export function useLineSearch(
  buffer: LogBuffer,
  lines: readonly ShownLine[],
  { text, isRegex, matchCase }: LogSearch,
): LineSearchState {
  const wanted = useMemo(() => ({ text, isRegex, matchCase }), [text, isRegex, matchCase])
  const fault = useMemo(() => faultOf(wanted), [wanted])
  // Keys restart with each buffer, so each buffer needs a new search.
  const search = useMemo(() => ({ buffer, lines: new LineSearch(startSearcher) }), [buffer]).lines
  useEffect(() => () => search.close(), [search])
  useEffect(() => {
    if (fault === null) search.look(wanted.text === '' ? null : wanted, lines)
  }, [search, wanted, fault, lines])
  return { ...useLiveValue(search.found), fault }
}
