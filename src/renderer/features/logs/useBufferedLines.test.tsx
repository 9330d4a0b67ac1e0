import { act, cleanup, renderHook } from '@testing-library/react'
import { flushSync } from 'react-dom'
import { afterEach, expect, it, vi } from 'vitest'
import { LogBuffer } from './logBuffer.ts'
import { useBufferedLines } from './useBufferedLines.ts'

afterEach(() => {
  cleanup()
  vi.useRealTimers()
})

const createLines = (length: number) =>
  Array.from({ length }, (_, seq) => ({
    seq,
    at: '2026-01-01T00:00:00Z',
    stream: 'stdout' as const,
    taskId: 't1',
    serviceId: 's1',
    nodeId: 'n1',
    text: 'line',
    cut: false,
  }))

it('freezes the lines on pause, even if a deferred render is pending', () => {
  vi.useFakeTimers()
  const buffer = new LogBuffer()
  buffer.append(createLines(10))
  const { result, rerender } = renderHook((paused) => useBufferedLines(buffer, paused), {
    initialProps: false,
  })

  act(() => {
    buffer.append(createLines(500))
    vi.advanceTimersByTime(100)
    flushSync(() => rerender(true))
    expect(result.current.lines).toHaveLength(10)
  })
  expect(result.current.lines).toHaveLength(10)
  expect(result.current.waiting).toBe(500)

  rerender(false)
  expect(result.current.lines).toHaveLength(510)
  expect(result.current.waiting).toBe(0)
})
