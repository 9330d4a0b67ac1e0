import { describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { LogItem } from '#shared/model/containers/logLine.ts'
import { liveValue } from '#api/liveValue.ts'
import type { TransportStatus } from '#api/transportStatus.ts'
import { LogSource } from './logSource.ts'

const line = (at: string, text: string, taskId = 't') => ({
  seq: 0,
  at,
  stream: 'stdout' as const,
  taskId,
  serviceId: 's',
  nodeId: 'n',
  text,
  cut: false,
})
const lines = (...entries: readonly (readonly [at: string, text: string])[]): LogItem => ({
  kind: 'lines',
  lines: entries.map(([at, text]) => line(at, text)),
})

const linesOf = (taskId: string, ...entries: readonly (readonly [at: string, text: string])[]): LogItem => ({
  kind: 'lines',
  lines: entries.map(([at, text]) => line(at, text, taskId)),
})

function createSource(...responses: readonly (() => AsyncGenerator<LogItem>)[]) {
  const transportStatus = liveValue<TransportStatus>({ state: 'open' })
  const left = [...responses]
  const read = vi.fn((_input: unknown, _options: unknown) => left.shift()?.() ?? emptyStream())
  const source = new LogSource({
    logs: { read, search: emptyStream },
    transportStatus,
    connectionId: 'c',
    target: { kind: 'service', id: 's' },
    range: { tail: 500, since: null },
  })
  return { source, transportStatus, read }
}
async function* emptyStream(): AsyncGenerator<LogItem> {}

describe('reading a log', () => {
  it('fills the buffer and reports the end of the stream', async () => {
    const { source } = createSource(async function* () {
      yield lines(['2026-01-01T00:00:01Z', 'a'])
      yield { kind: 'live' }
    })
    source.start()
    await vi.waitFor(() => expect(source.status.get().state).toBe('ended'), 20_000)
    expect(source.buffer.lines.map((each) => each.text)).toEqual(['a'])
  })

  it.each([
    [500, Date.parse('2026-01-01T00:10:00Z')],
    [499, null],
  ])('knows from when the log is complete if a task returns %i of 500 lines', async (count, expected) => {
    const many = (taskId: string, at: string, length: number) =>
      linesOf(taskId, ...Array.from({ length }, (_, index) => [at, `line ${index}`] as const))
    const { source } = createSource(
      async function* () {
        yield many('stopped', '2026-01-01T00:00:00Z', count)
        yield many('running', '2026-01-01T00:10:00Z', count)
        yield { kind: 'live' }
        yield many('new', '2026-01-01T00:20:00Z', 600)
        throw new AppError('rpc.disconnected', 'The page lost its connection.')
      },
      async function* () {
        yield { kind: 'live' }
      },
    )
    source.start()
    await vi.waitFor(() => expect(source.status.get().state).toBe('ended'), 20_000)
    expect(source.completeFrom).toBe(expected)
  })

  it('resumes after a reconnect without duplicate lines', async () => {
    const { source, transportStatus, read } = createSource(
      async function* () {
        yield lines(['2026-01-01T00:00:01Z', 'a'], ['2026-01-01T00:00:02Z', 'b'])
        transportStatus.set({ state: 'lost', nextTryAt: null })
        throw new AppError('rpc.disconnected', 'The page lost its connection.')
      },
      async function* () {
        yield lines(
          ['2026-01-01T00:00:02Z', 'b'],
          ['2026-01-01T00:00:02Z', 'b2'],
          ['2026-01-01T00:00:03Z', 'c'],
        )
      },
    )
    source.start()
    await vi.waitFor(() => expect(source.status.get().state).toBe('failed'), 20_000)
    expect(read).toHaveBeenCalledTimes(1)
    transportStatus.set({ state: 'open' })
    await vi.waitFor(() => expect(source.status.get().state).toBe('ended'), 20_000)
    expect(source.buffer.lines.map((each) => each.text)).toEqual(['a', 'b', 'b2', 'c'])
    expect(read.mock.calls[1]?.[0]).toMatchObject({ tail: 'all', since: '2026-01-01T00:00:02Z' })
    expect(source.status.get().error).toBeNull()
  })

  it('does not lose lines from a node with a slow clock', async () => {
    const { source, transportStatus, read } = createSource(
      async function* () {
        yield linesOf('slow', ['2026-01-01T00:00:01Z', 's1'])
        yield linesOf('fast', ['2026-01-01T00:00:09Z', 'f1'])
        transportStatus.set({ state: 'lost', nextTryAt: null })
        throw new AppError('rpc.disconnected', 'The page lost its connection.')
      },
      async function* () {
        yield linesOf('slow', ['2026-01-01T00:00:01Z', 's1'], ['2026-01-01T00:00:02Z', 's2'])
        yield linesOf('fast', ['2026-01-01T00:00:09Z', 'f1'], ['2026-01-01T00:00:10Z', 'f2'])
      },
    )
    source.start()
    await vi.waitFor(() => expect(source.status.get().state).toBe('failed'), 20_000)
    transportStatus.set({ state: 'open' })
    await vi.waitFor(() => expect(source.status.get().state).toBe('ended'), 20_000)
    expect(source.buffer.lines.map((each) => each.text)).toEqual(['s1', 's2', 'f1', 'f2'])
    expect(read.mock.calls[1]?.[0]).toMatchObject({ since: '2026-01-01T00:00:01Z' })
  })

  it('stops on any other error and keeps the buffered lines', async () => {
    const { source, read } = createSource(async function* () {
      yield lines(['2026-01-01T00:00:01Z', 'a'])
      throw new AppError('engine.notFound', 'There is no service s.')
    })
    source.start()
    await vi.waitFor(() => expect(source.status.get().error?.code).toBe('engine.notFound'), 20_000)
    expect(source.buffer.lines).toHaveLength(1)
    expect(read).toHaveBeenCalledTimes(1)
  })

  it('ignores lines after it is stopped', async () => {
    let release = () => {}
    const gate = new Promise<void>((resolve) => {
      release = resolve
    })
    const { source } = createSource(async function* () {
      await gate
      yield lines(['2026-01-01T00:00:01Z', 'late'])
    })
    source.start()()
    release()
    await gate
    await Promise.resolve()
    expect(source.buffer.lines).toEqual([])
  })
})
