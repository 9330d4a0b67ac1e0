import { describe, expect, it } from 'vitest'
import { IncrementalHistogram } from './incrementalHistogram.ts'
import { LogBuffer, type DisplayLine } from './logBuffer.ts'
import {
  selectLevel,
  IncrementalView,
  formatLogDownload,
  buildLogView,
  splitHits,
  type LogFilter,
} from './logView.ts'

const all: LogFilter = {
  hits: new Map(),
  onlyHits: false,
  levels: new Set(),
  hidden: new Set(),
  foldTraces: true,
  opened: new Set(),
  span: null,
}

const line = (second: number, text: string, taskId = 't1') => ({
  seq: 0,
  at: `2026-01-01T00:00:${String(second).padStart(2, '0')}Z`,
  stream: 'stdout' as const,
  taskId,
  serviceId: `of ${taskId}`,
  nodeId: 'n1',
  text,
  cut: false,
})

function linesOf(...entries: readonly (readonly [second: number, text: string, taskId?: string])[]) {
  const buffer = new LogBuffer()
  buffer.append(entries.map((entry) => line(...entry)))
  return buffer.lines
}

const hitsIn = (lines: readonly DisplayLine[], text: string) =>
  new Map(lines.filter((line) => line.text.toLowerCase().includes(text)).map((line) => [line.key, []]))

describe('logView', () => {
  it('shows every line without a filter', () => {
    const view = buildLogView(linesOf([1, 'a'], [2, 'b']), all)
    expect(view.rows.map((row) => row.line.text)).toEqual(['a', 'b'])
    expect(view.hits).toEqual([])
  })

  it('lists the matching rows and can hide the others', () => {
    const lines = linesOf([1, 'Timeout'], [2, 'fine'], [3, 'a timeout'])
    const hits = hitsIn(lines, 'timeout')
    expect(buildLogView(lines, { ...all, hits }).hits).toEqual([0, 2])
    const only = buildLogView(lines, { ...all, hits, onlyHits: true })
    expect(only.rows.map((row) => row.line.text)).toEqual(['Timeout', 'a timeout'])
    expect(only.hits).toEqual([0, 1])
  })

  it('shows only the chosen levels, and hides tasks and services', () => {
    const lines = linesOf([1, 'ERROR no', 't1'], [2, 'DEBUG x', 't2'], [3, 'plain', 't2'])
    const texts = (filter: Partial<LogFilter>) =>
      buildLogView(lines, { ...all, ...filter }).rows.map((row) => row.line.text)
    expect(texts({ levels: new Set(['error']) })).toEqual(['ERROR no'])
    expect(texts({ levels: new Set(['error', 'none']) })).toEqual(['ERROR no', 'plain'])
    expect(texts({ hidden: new Set(['t2']) })).toEqual(['ERROR no'])
    expect(texts({ hidden: new Set(['of t2']) })).toEqual(['ERROR no'])
  })

  it('folds each task’s stack trace separately after its first frame', () => {
    const frame = '    at f (/a.js:1:1)'
    const lines = linesOf(
      [1, 'ERROR a', 't1'],
      [2, frame, 't1'],
      [3, 'ERROR b', 't2'],
      [4, frame, 't1'],
      [5, frame, 't1'],
      [6, frame, 't2'],
    )
    const view = buildLogView(lines, all)
    expect(view.rows.map((row) => [row.line.text.trim().slice(0, 7), row.folded])).toEqual([
      ['ERROR a', 0],
      ['at f (/', 2],
      ['ERROR b', 0],
      ['at f (/', 0],
    ])
    const opened = buildLogView(lines, { ...all, opened: new Set([lines[0]!.key]) })
    expect(opened.rows).toHaveLength(6)
  })

  it('hides the frames of a line that is hidden by its level', () => {
    const lines = linesOf([1, 'ERROR a'], [2, '    at f (/a.js:1:1)'], [3, 'INFO b'])
    expect(
      buildLogView(lines, { ...all, levels: new Set(['info']) }).rows.map((row) => row.line.text),
    ).toEqual(['INFO b'])
  })

  it('folds errors with the same message and cause, ignoring other fields', () => {
    const failed = (path: string, error: string) =>
      JSON.stringify({ level: 'error', msg: 'request failed', error, path })
    const lines = linesOf(
      [1, failed('/a', 'timeout')],
      [2, failed('/b', 'timeout')],
      [2, failed('/', 'timeout')],
      [3, failed('/c', 'no route')],
      [4, 'same'],
      [5, 'same'],
    )
    const repeats = (filter: Partial<LogFilter>) =>
      buildLogView(lines, { ...all, ...filter }).rows.map((row) => row.repeats)
    expect(repeats({})).toEqual([2, 0, 0, 0])
    expect(buildLogView(lines, all).lines).toBe(6)
    expect(repeats({ opened: new Set([lines[0]!.key]) })).toEqual([0, 0, 0, 0, 0, 0])
    expect(repeats({ foldTraces: false })).toHaveLength(6)
  })

  it('shows a folded frame if it matches the search', () => {
    const lines = linesOf([1, 'ERROR a'], [2, '    at f (/a.js:1:1)'], [3, '    at needle (/a.js:1:1)'])
    expect(buildLogView(lines, { ...all, hits: hitsIn(lines, 'needle') }).hits).toEqual([2])
  })
})

it('incremental updates match a full rebuild, even with late or dropped lines', () => {
  const frame = '    at f (/a.js:1:1)'
  const buffer = new LogBuffer(8)
  const growing = new IncrementalView()
  const histogram = new IncrementalHistogram()
  const batches = [
    [line(1, 'ERROR a'), line(2, frame)],
    [line(4, frame), line(5, frame), line(6, 'b')],
    [line(3, 'late'), line(7, 'c')],
    [line(8, frame)],
    [9, 10, 11, 12, 13].map((second) => line(second, second < 11 ? 'ERROR d' : frame)),
  ]
  for (const batch of batches) {
    buffer.append(batch)
    const lines = [...buffer.lines]
    expect(growing.update(lines, all)).toEqual(buildLogView(lines, all))
    expect(histogram.of(lines, 4, null)).toEqual(new IncrementalHistogram().of(lines, 4, null))
  }
  expect(buffer.dropped).toBeGreaterThan(0)
  expect(growing.update([...buffer.lines], { ...all, foldTraces: false }).rows).toHaveLength(8)
})

it('a click selects one level, a second click selects all, and a modifier key adds a level', () => {
  const errors = selectLevel(new Set(), 'error', false)
  expect([...errors]).toEqual(['error'])
  expect([...selectLevel(errors, 'warn', false)]).toEqual(['warn'])
  expect([...selectLevel(errors, 'warn', true)]).toEqual(['error', 'warn'])
  expect([...selectLevel(errors, 'error', false)]).toEqual([])
})

describe('the histogram', () => {
  const histogram = (...of: Parameters<IncrementalHistogram['of']>) => new IncrementalHistogram().of(...of)
  it('counts every line once, including the last', () => {
    const bins = histogram(linesOf([0, 'ERROR'], [5, 'x'], [10, 'x']), 4, null)
    expect(bins.map((bin) => bin.counts.rest + bin.counts.error)).toEqual([1, 1, 0, 1])
  })
  it('counts search matches separately', () => {
    const lines = linesOf([0, 'ERROR a'], [0, 'ERROR b'], [0, 'b'])
    expect(histogram(lines, 1, (line) => line.text.endsWith('b'))[0]?.counts).toEqual({
      error: 1,
      warn: 0,
      hit: 1,
      rest: 1,
    })
  })
  it('handles zero lines and a single line', () => {
    expect(histogram([], 4, null)).toEqual([])
    expect(histogram(linesOf([0, 'x']), 4, null)[0]!.counts.rest).toBe(1)
  })
})

describe('splitHits', () => {
  it('splits at the matches and preserves their case', () => {
    expect(splitHits('a TimeOut b timeout', [2, 9, 12, 19])).toEqual([
      { text: 'a ', hit: false, from: 0 },
      { text: 'TimeOut', hit: true, from: 2 },
      { text: ' b ', hit: false, from: 9 },
      { text: 'timeout', hit: true, from: 12 },
    ])
  })
})

it('a download contains the timestamp, task, stream and text of each line', () => {
  expect(formatLogDownload(linesOf([1, 'hello']), all, () => 'web.1')).toBe(
    '2026-01-01T00:00:01Z\tweb.1\tstdout\thello\n',
  )
})

it('a download includes folded frames but not hidden tasks', () => {
  const lines = linesOf(
    [1, 'Error: x'],
    [2, '    at a (a.js:1:1)'],
    [3, '    at b (b.js:1:1)'],
    [4, 'no', 't2'],
  )
  expect(buildLogView(lines, all).rows).toHaveLength(3)
  const text = formatLogDownload(lines, { ...all, hidden: new Set(['t2']) }, () => 'web.1')
  expect(text.split('\n').map((line) => line.split('\t')[3])).toEqual([
    'Error: x',
    '    at a (a.js:1:1)',
    '    at b (b.js:1:1)',
    undefined,
  ])
})
