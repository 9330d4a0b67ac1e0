// Holds the search text and the range of lines to load. They share a hook because “Search history” changes
// both.
import { useDebouncedCallback } from '@mantine/hooks'
import { useState } from 'react'
import { allLines, DEFAULT_RANGE, DEFAULT_COMBINED_RANGE, type LogRange } from './logRange.ts'
import type { LogTarget } from './logSource.ts'
import { getRequiredLiterals } from './searchPrefilter.ts'
import { findPatternError, type LogSearch } from './searchHits.ts'
import type { LogPosition } from './useLogPosition.ts'

const NO_SEARCH: LogSearch = { text: '', isRegex: false, matchCase: false }

export type LogQueryState = ReturnType<typeof useLogQuery>

export function useLogQuery(target: LogTarget, position: LogPosition) {
  const defaultRange =
    target.kind === 'task' || target.kind === 'service' ? DEFAULT_RANGE : DEFAULT_COMBINED_RANGE
  const [range, setRange] = useState<LogRange>(defaultRange)
  const [search, setSearch] = useState(NO_SEARCH)
  const isHistorySearch = range.search !== undefined
  const changeRange = (next: LogRange) => {
    setRange(next)
    position.follow(true)
  }
  const searchHistory = (next: LogSearch, since: string | null) => {
    if (findPatternError(next) !== null) return
    changeRange(
      next.text === ''
        ? defaultRange
        : { tail: 'all', since, search: { holds: getRequiredLiterals(next), matchCase: next.matchCase } },
    )
  }
  const debouncedSearchHistory = useDebouncedCallback(searchHistory, 600)
  return {
    range,
    search,
    isHistorySearch,
    changeRange,
    resetRange: () => changeRange(defaultRange),
    loadAll: () => setRange(allLines),
    searchHistory: (since: string | null) => searchHistory(search, since),
    changeSearch: (next: LogSearch) => {
      setSearch(next)
      position.clearHit()
      if (isHistorySearch) debouncedSearchHistory(next, range.since)
    },
    findExactText: (text: string) => {
      setSearch({ text, isRegex: false, matchCase: true })
      position.clearHit()
    },
    clearSearch: () => setSearch(NO_SEARCH),
  }
}
