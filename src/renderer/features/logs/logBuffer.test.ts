import { describe, expect, it, vi } from 'vitest'
import { compareTimestamps, LogBuffer } from './logBuffer.ts'

let seq = 0
const line = (at: string, text: string, taskId = 't1') => ({
  seq: seq++,
  at,
  stream: 'stdout' as const,
  taskId,
  serviceId: 's',
  nodeId: 'n1',
  text,
  cut: false,
})

describe('a log buffer', () => {
  it('sorts lines by timestamp and counts late arrivals', () => {
    const buffer = new LogBuffer()
    buffer.append([line('2026-01-01T00:00:01.000000001Z', 'b'), line('2026-01-01T00:00:03Z', 'd')])
    buffer.append([line('2026-01-01T00:00:02Z', 'c'), line('2026-01-01T00:00:01Z', 'a')])
    expect(buffer.lines.map((each) => each.text)).toEqual(['a', 'b', 'c', 'd'])
    expect(buffer.late).toBe(2)
  })

  it('preserves arrival order for equal timestamps', () => {
    const buffer = new LogBuffer()
    buffer.append([line('2026-01-01T00:00:01Z', 'first'), line('2026-01-01T00:00:01Z', 'second')])
    expect(buffer.lines.map((each) => each.text)).toEqual(['first', 'second'])
  })

  it('drops the oldest lines beyond its limit and updates its counts', () => {
    const buffer = new LogBuffer(10)
    buffer.append(Array.from({ length: 5 }, (_, i) => line(`2026-01-01T00:00:0${i}Z`, 'ERROR x', 'old')))
    buffer.append(Array.from({ length: 10 }, (_, i) => line(`2026-01-01T00:01:0${i}Z`, 'fine', 'new')))
    expect(buffer.lines).toHaveLength(10)
    expect(buffer.dropped).toBe(5)
    expect(buffer.byTask.get('old')).toBeUndefined()
    expect(buffer.byTask.get('new')).toBe(10)
    expect(buffer.byLevel.get('error')).toBeUndefined()
  })

  it('strips ANSI colors before level detection and search', () => {
    const buffer = new LogBuffer()
    buffer.append([line('2026-01-01T00:00:01Z', '\u001B[31mERROR\u001B[0m no')])
    expect(buffer.lines[0]).toMatchObject({ text: 'ERROR no', level: 'error', colors: [0, 5, 1] })
  })

  it('notifies subscribers once per batch', () => {
    const buffer = new LogBuffer()
    const listener = vi.fn()
    const unsubscribe = buffer.subscribe(listener)
    buffer.append([line('2026-01-01T00:00:01Z', 'a'), line('2026-01-01T00:00:02Z', 'b')])
    expect(listener).toHaveBeenCalledTimes(1)
    unsubscribe()
    buffer.clear()
    expect(listener).toHaveBeenCalledTimes(1)
  })
})

describe('timestamps', () => {
  it('compare to the nanosecond regardless of precision', () => {
    expect(compareTimestamps('2026-01-01T00:00:01.1Z', '2026-01-01T00:00:01.10Z')).toBe(0)
    expect(compareTimestamps('2026-01-01T00:00:01.100000001Z', '2026-01-01T00:00:01.1Z')).toBe(1)
    expect(compareTimestamps('2026-01-01T00:00:01Z', '2026-01-01T00:00:01.000000001Z')).toBe(-1)
  })
})
