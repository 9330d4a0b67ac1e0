import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { LineSearch, REGEX_TIMEOUT_MS, type Searcher } from './lineSearch.ts'
import { LogBuffer } from './logBuffer.ts'
import { toRegExp, findPatternError, findHits, type LogSearch } from './searchHits.ts'

const search = (text: string, options: Partial<LogSearch> = {}): LogSearch => ({
  text,
  isRegex: false,
  matchCase: false,
  ...options,
})
const regex = { isRegex: true }

describe('findHits', () => {
  const hits = (line: string, ...query: Parameters<typeof search>) =>
    findHits(toRegExp(search(...query)), line)

  it('matches plain text literally', () => {
    expect(hits('a TimeOut b timeout', 'timeout')).toEqual([2, 9, 12, 19])
    expect(hits('a TimeOut b timeout', 'timeout', { matchCase: true })).toEqual([12, 19])
    expect(hits('f(x) [1].$', '(x) [1].$')).toEqual([1, 10])
    expect(hits('fine', 'timeout')).toBeNull()
  })

  it('matches regular expressions, including empty matches', () => {
    expect(hits('timed out, refused', 'time(out|d out)|refused', regex)).toEqual([0, 9, 11, 18])
    expect(hits('any', '^', regex)).toEqual([])
  })
})

it.each([
  ['pay(ments', 'Unterminated group', 8],
  ['a)b', "Unmatched ')'", 0],
  ['*a', 'Nothing to repeat', 0],
])('reports the error and its position in the pattern %s', (text, reason, at) => {
  expect(findPatternError(search(text, regex))).toEqual({ reason, at })
  expect(findPatternError(search(text))).toBeNull()
})

describe('LineSearch', () => {
  beforeEach(() => void vi.useFakeTimers())
  afterEach(() => void vi.useRealTimers())

  let terminateCount = 0
  /**
   * A fake search worker that responds on the next tick. It never responds to a pattern with catastrophic
   * backtracking.
   */
  const start = (): Searcher => ({
    search({ search: query, lines }, onMessage) {
      onMessage('started')
      if (query.text === '(a+)+$') return
      const expression = toRegExp(query)
      setTimeout(() => onMessage(lines.map((line) => findHits(expression, line))))
    },
    end: () => void (terminateCount += 1),
  })
  const write = (buffer: LogBuffer, ...texts: readonly string[]) =>
    buffer.append(
      texts.map((text) => ({
        seq: 0,
        at: '2026-01-01T00:00:00Z',
        stream: 'stdout',
        taskId: 't',
        serviceId: 's',
        nodeId: 'n',
        text,
        cut: false,
      })),
    )

  it('searches new lines and keeps the previous results until a new search finishes', () => {
    const buffer = new LogBuffer()
    const lines = new LineSearch(start)
    const keys = () => [...lines.results.get().hits.keys()]
    write(buffer, 'one', 'two', 'one more')
    const one = search('one')
    lines.update(one, buffer.lines)
    expect(lines.results.get().state).toBe('searching')
    vi.runAllTimers()
    expect(keys()).toEqual([0, 2])
    write(buffer, 'none', 'other')
    lines.update(one, buffer.lines)
    vi.runAllTimers()
    expect(keys()).toEqual([0, 2, 3])

    lines.update(search('two'), buffer.lines)
    expect(keys()).toEqual([0, 2, 3])
    vi.runAllTimers()
    expect(keys()).toEqual([1])
    lines.update(null, buffer.lines)
    expect(keys()).toEqual([])
  })

  it('stops a pattern that takes too long and still runs the next search', () => {
    const buffer = new LogBuffer()
    const lines = new LineSearch(start)
    write(buffer, 'aaaa!')
    const endless = search('(a+)+$', regex)
    const before = terminateCount
    lines.update(endless, buffer.lines)
    vi.advanceTimersByTime(REGEX_TIMEOUT_MS)
    expect(lines.results.get().state).toBe('stopped')
    expect(terminateCount).toBe(before + 1)
    lines.update(endless, buffer.lines)
    expect(lines.results.get().state).toBe('stopped')
    lines.update(search('!'), buffer.lines)
    vi.runAllTimers()
    expect(lines.results.get()).toMatchObject({ state: 'done', hits: new Map([[0, [4, 5]]]) })
  })
})
