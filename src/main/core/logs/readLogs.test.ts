import { describe, expect, it } from 'vitest'
import { FrameReader } from './frameReader.ts'
import { LineReader, MAX_LINE_BYTES, PIECE_BYTES, toSortKey, type Line } from './lineReader.ts'
import { ReorderBuffer, splitReady } from './reorderBuffer.ts'
import { mergeByTime } from './mergeByTime.ts'
import { AppError } from '#shared/errors.ts'
import { sampleTask } from '#testing/state/samples.ts'
import { describeReadFailure, simplifyManagerError } from './readHistory.ts'
import { LineDeduplicator } from './lineDeduplicator.ts'
import { parseSince } from './parseSince.ts'
import { findLogDriverProblem } from './logDrivers.ts'

const details = (task: string): string =>
  `com.docker.swarm.node.id=n1,com.docker.swarm.service.id=s1,com.docker.swarm.task.id=${task}`
const at = (n: number): string => `2026-01-31T10:00:00.${String(n).padStart(9, '0')}Z`
function frame(source: number, text: string | Buffer): Buffer {
  const payload = Buffer.from(text)
  const header = Buffer.alloc(8)
  header[0] = source
  header.writeUInt32BE(payload.length, 4)
  return Buffer.concat([header, payload])
}
function read(bytes: Buffer, size: number): Line[] {
  const frames = new FrameReader()
  const lines = new LineReader()
  const found: Line[] = []
  for (let from = 0; from < bytes.length; from += size) {
    for (const each of frames.push(bytes.subarray(from, from + size))) found.push(...lines.push(each))
  }
  for (const each of frames.end()) found.push(...lines.push(each))
  return [...found, ...lines.end()]
}
const line = (n: number, taskId = 't1', overrides: Partial<Line> = {}): Line => ({
  at: at(n),
  stream: 'stdout',
  taskId,
  serviceId: 's1',
  nodeId: 'n1',
  text: `${taskId} ${n}`,
  cut: false,
  ...overrides,
})

it('names a running task whose log hangs, and suggests a restart', () => {
  const explain = (state: 'running' | 'failed') =>
    describeReadFailure(new AppError('timeout', 'Late.'), 'node2', sampleTask({ name: 'web.1', state }))
  expect(explain('running')).toMatch(/web\.1.*truncated.*Restart/)
  expect(explain('failed')).not.toContain('Restart')
})

describe('log parsing', () => {
  const bytes = Buffer.concat([
    frame(1, `${at(1)} ${details('t1')} hällo\n`),
    frame(2, `${at(2)} ${details('t2')} to stderr\n`),
    frame(1, `${at(3)} ${details('t1')} \n`),
    frame(3, 'Error grabbing logs: node n9 is not available\n'),
  ])

  it.each([1, 2, 7, 9, 1000])('produces the same lines for chunks of %i bytes', (size) => {
    expect(read(bytes, size)).toEqual([
      { at: at(1), stream: 'stdout', taskId: 't1', serviceId: 's1', nodeId: 'n1', text: 'hällo', cut: false },
      {
        at: at(2),
        stream: 'stderr',
        taskId: 't2',
        serviceId: 's1',
        nodeId: 'n1',
        text: 'to stderr',
        cut: false,
      },
      { at: at(3), stream: 'stdout', taskId: 't1', serviceId: 's1', nodeId: 'n1', text: '', cut: false },
    ])
  })

  it.each([1, 5, 1000])('parses raw TTY output in chunks of %i bytes', (size) => {
    const bare = Buffer.from(`${at(1)} ${details('t1')} one €\r\n${at(2)} ${details('t1')} two\r\n`)
    expect(read(bare, size).map((each) => each.text)).toEqual(['one €', 'two'])
  })

  it('separates Docker system messages from log lines', () => {
    const [systemFrame] = new FrameReader().push(frame(3, 'Error grabbing logs'))
    expect(systemFrame).toMatchObject({ source: 'system' })
  })

  it('strips RPC details from manager errors', () => {
    const message =
      'Error grabbing logs: rpc error: code = Unknown desc = warning: incomplete log stream. some logs could not be retrieved for the following reasons: '
    expect(simplifyManagerError(`${message}node n9 disconnected unexpectedly`)).toBe(
      'the manager has lost its connection to that node',
    )
    expect(simplifyManagerError(`${message}no such file`)).toBe('no such file')
  })

  it('attributes container logs without details to the given task', () => {
    const writer = { taskId: 't1', serviceId: 's1', nodeId: 'n1' }
    const lines = new LineReader(writer)
    const found = new FrameReader().push(frame(1, `${at(1)} a=b hällo\n`)).flatMap((each) => lines.push(each))
    expect(found).toEqual([{ ...writer, at: at(1), stream: 'stdout', text: 'a=b hällo', cut: false }])
  })

  it('tolerates binary data and missing timestamps', () => {
    const binary = Buffer.concat([
      Buffer.from(`${at(1)} ${details('t1')} `),
      Buffer.from([0xff, 0x00, 0xfe]),
      Buffer.from('\n'),
    ])
    expect(read(frame(1, binary), 3)[0]?.text).toBe('\uFFFD\0\uFFFD')
    expect(read(frame(1, 'no time at all\n'), 100)).toEqual([])
  })
})

describe('a long line', () => {
  const head = `${at(1)} ${details('t1')} `
  const piece = (text: string): Buffer => frame(1, head + text)
  const full = 'a'.repeat(PIECE_BYTES)

  it('is joined from pieces with the same timestamp', () => {
    const long = Buffer.concat([
      piece(full),
      frame(1, `${at(2)} ${details('t2')} between\n`),
      piece(full),
      piece('end\n'),
    ])
    expect(read(long, 1000)).toMatchObject([
      { taskId: 't2', text: 'between' },
      { taskId: 't1', text: `${full}${full}end`, cut: false },
    ])
  })

  it('drops the timestamps that TTY output repeats before each piece', () => {
    const [only, ...others] = read(Buffer.from(`${head}${full}${head}end\r\n`), 5000)
    expect(only).toMatchObject({ text: `${full}end`, cut: false })
    expect(others).toEqual([])
  })

  it('stays intact if it is exactly one piece long', () => {
    expect(read(Buffer.concat([piece(full), piece('\n')]), 5000)).toMatchObject([{ text: full, cut: false }])
  })

  it('is truncated at 1 MiB on a character boundary and flagged', () => {
    const text = `${'a'.repeat(MAX_LINE_BYTES - 1)}é and more`
    const pieces = text.match(/.{1,16384}/gu)?.map((overrides) => piece(overrides)) ?? []
    const lines = read(Buffer.concat([...pieces, piece('\n')]), 100_000)
    expect(lines.map((each) => [each.cut, each.text.length])).toEqual([[true, MAX_LINE_BYTES - 1]])
  })

  it('is flushed at the end of the stream if it has no line break', () => {
    expect(read(piece(full), 5000)).toHaveLength(1)
    expect(read(piece('no line end'), 5000)[0]?.text).toBe('no line end')
  })
})

describe('SeenLines', () => {
  it('drops replayed lines, even if several share a timestamp', () => {
    const seen = new LineDeduplicator(null)
    const first = [line(1), line(2), line(2)]
    expect(first.filter(seen.createFilter())).toHaveLength(3)
    const again = [line(1), line(2), line(2), line(2), line(3)]
    expect(again.filter(seen.createFilter())).toEqual([line(2), line(3)])
    expect(seen.newestOf('t1')).toBe(at(3))
    expect(seen.newestOf('t2')).toBeNull()
  })

  it('tracks each task and stream separately', () => {
    const seen = new LineDeduplicator(null)
    const isNew = seen.createFilter()
    expect([line(5), line(4, 't2'), line(3, 't1', { stream: 'stderr' })].every(isNew)).toBe(true)
  })

  it('drops lines before the requested range', () => {
    const seen = new LineDeduplicator('2026-01-31T10:00:00.000Z')
    seen.setFloor('t1', at(10))
    const isNew = seen.createFilter()
    expect([line(9), line(10), line(9, 't2')].map(isNew)).toEqual([false, true, true])
    expect(isNew({ ...line(1, 't3'), at: '2026-01-31T09:59:59.9Z' })).toBe(false)
  })

  it('sorts timestamps of any precision', () => {
    const times = ['2026-01-31T10:00:00.5Z', '2026-01-31T10:00:00Z', '2026-01-31T10:00:00.45Z']
    expect(times.map(toSortKey).sort()).toEqual(
      [times[1], times[2], times[0]].map((each) => toSortKey(each ?? '')),
    )
  })
})

describe('mergeByTime', () => {
  it('merges logs in time order and opens each log lazily', async () => {
    const opened: string[] = []
    const source = (name: string, from: number, numbers: number[]) => ({
      from: toSortKey(at(from)),
      open: async function* () {
        opened.push(name)
        for (const n of numbers) yield [line(n, name)]
      },
    })
    const sources = [
      source('b', 5, [5, 8, 9]),
      source('a', 1, [1, 2, 6]),
      source('c', 100, []),
      source('d', 7, [7]),
    ]
    const merged: number[] = []
    let openedAtFirst = 0
    for await (const lines of mergeByTime(sources)) {
      openedAtFirst ||= opened.length
      merged.push(...lines.map((each) => Number(each.text.split(' ')[1])))
    }
    expect(merged).toEqual([1, 2, 5, 6, 7, 8, 9])
    expect(opened).toEqual(['a', 'b', 'd', 'c'])
  })
})

describe('live lines', () => {
  it('are held briefly, so that lines from different nodes are delivered in time order', () => {
    const arrived = [line(3), line(1, 't2'), line(2), line(9)].map((each, i) => ({
      line: each,
      stamp: toSortKey(each.at),
      at: i * 100,
    }))
    const { ready, pending } = splitReady(arrived, 50)
    expect(ready.map((each) => each.at)).toEqual([at(1), at(2), at(3)])
    expect(pending.map((each) => each.line.at)).toEqual([at(9)])
  })

  it('apply backpressure to the source and are never dropped', async () => {
    const { signal } = new AbortController()
    const window = new ReorderBuffer()
    let put = 0
    const filling = (async () => {
      for (let n = 0; n < 10_000; n += 1) {
        await window.put(line(n), signal)
        put = n + 1
      }
      window.close()
    })()
    await new Promise((resolve) => setTimeout(resolve, 20))
    expect(put).toBeLessThan(5_000)
    const got: string[] = []
    for (let lines = await window.take(signal); lines !== null; lines = await window.take(signal)) {
      got.push(...lines.map((each) => each.at))
    }
    await filling
    expect(got).toHaveLength(10_000)
    expect(got).toEqual([...got].sort())
  })
})

describe('since', () => {
  const now = Date.parse('2026-01-31T10:00:00Z')
  it.each([
    ['15m', now / 1000 - 900],
    ['2h30m', now / 1000 - 9000],
    ['1.5s', now / 1000 - 1.5],
    ['2026-01-31T09:00:00Z', now / 1000 - 3600],
    ['1700000000', 1700000000],
  ])('%s', (since, seconds) => expect(Number(parseSince(since, now))).toBe(seconds))
})

describe('a log driver', () => {
  const web = { name: 'shop_web', stack: 'shop' }
  const explain = (name: string, options = {}, engineVersion = '29.1.3') =>
    findLogDriverProblem({ name, options }, web, [{ hostname: 'node1', engineVersion }])

  it.each(['json-file', 'local', 'journald', 'gelf'])('%s can be read', (name) => {
    expect(explain(name)).toBeNull()
  })

  it('that stores no logs is reported with a fix and a command', () => {
    const none = explain('none')
    expect(none?.text).toContain('Docker keeps no logs')
    expect(none?.text).toContain('the Compose file of stack shop')
    expect(none?.command).toBe('docker service update --log-driver json-file shop_web')
    expect(explain('gelf', {}, '19.03.15')?.text).toContain('19.03.15 on node1 keeps no local copy')
  })

  it('with a disabled cache gets a command that preserves its other options and hides tokens', () => {
    const options = { 'cache-disabled': 'true', 'splunk-url': 'https://logs:8088', 'splunk-token': 'hush' }
    expect(explain('splunk', options)?.command).toBe(
      "docker service update --log-driver splunk --log-opt splunk-url=https://logs:8088 --log-opt 'splunk-token=…' shop_web",
    )
  })
})
