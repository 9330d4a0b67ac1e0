import { describe, expect, it } from 'vitest'
import { chartOf } from './chartOf.ts'
import { HistoryBook, merged, type BlockFile, type KeptBlock } from './historyBook.ts'
import { belongsTo, idOf, type LineKey, type Sample } from './lines.ts'

const connectionId = 'c1'
const minute = 60_000
/** Aligned to the block boundaries of all resolutions. */
const start = 1_800_000_000_000 - (1_800_000_000_000 % (24 * 60 * minute))

const node = (cpu: number): Sample => ({
  kind: 'node',
  name: 'n1',
  owner: '',
  nodeId: '',
  values: [cpu, 100, 1, 2, 3],
})
const task = (place: string, nodeId: string, cpu: number): Sample => ({
  kind: 'task',
  name: `web.${place}`,
  owner: 'web',
  nodeId,
  values: [cpu, 10],
})
const web = (cpu: number): Sample => ({
  kind: 'service',
  name: 'web',
  owner: 'shop',
  nodeId: '',
  values: [cpu, 10, 0, 0],
})

function fakeFile(): BlockFile & { readonly blocks: Map<string, KeptBlock> } {
  const blocks = new Map<string, KeptBlock>()
  const id = (key: LineKey, grain: number, at: number): string => `${idOf(key)}|${grain}|${at}`
  return {
    blocks,
    read: (_, subject, grain) =>
      [...blocks.values()].filter((block) => block.grain === grain && belongsTo(block.key, subject)),
    write: (_, written) => {
      for (const block of written) {
        const place = id(block.key, block.grain, block.start)
        blocks.set(place, { ...block, values: merged(block.values.slice(), blocks.get(place)?.values) })
      }
    },
  }
}

describe('the history', () => {
  it('stores the mean of each interval and leaves gaps without readings', () => {
    const book = new HistoryBook(null)
    book.add({ connectionId, from: start, to: start + 5000, samples: [node(10)] })
    book.add({ connectionId, from: start + 5000, to: start + 10_000, samples: [node(30)] })
    book.add({ connectionId, from: start + 20_000, to: start + 40_000, samples: [node(50)] })
    const past = book.read(connectionId, { kind: 'node', nodeId: 'n1' }, '15m', start + 39_999)
    const { times, cpu, disk } = chartOf(past, { kind: 'node', nodeId: 'n1' }, 4)
    expect(times.at(-1)).toBe(start + 30_000)
    expect(times).toHaveLength(90)
    expect(cpu).toHaveLength(1)
    expect(cpu[0]?.values.slice(-5)).toEqual([null, 20, null, 50, 50])
    expect(disk[0]?.values.at(-1)).toBe(3)
  })

  it('uses per-minute data, even for the 15-minute chart, if a cluster is polled slowly', () => {
    const book = new HistoryBook(null)
    const paceMs = 30_000
    book.add({ connectionId, from: start, to: start + paceMs, samples: [node(10)], paceMs })
    book.add({ connectionId, from: start + paceMs, to: start + minute, samples: [node(30)], paceMs })
    const past = book.read(connectionId, { kind: 'node', nodeId: 'n1' }, '15m', start + minute - 1)
    expect(past.lines[0]?.values.cpu.slice(-7)).toEqual([NaN, 20, 20, 20, 20, 20, 20])
  })

  it('continues a series when its task moves, and shows each node only its part', () => {
    const book = new HistoryBook(null)
    book.add({ connectionId, from: start, to: start + 10_000, samples: [task('1', 'n1', 100), web(100)] })
    book.add({
      connectionId,
      from: start + 10_000,
      to: start + 20_000,
      samples: [task('1', 'n2', 200), web(200)],
    })
    const now = start + 19_999
    const service = { kind: 'service', name: 'web' } as const
    const { cpu } = chartOf(book.read(connectionId, service, '15m', now), service, 0)
    expect(cpu.map(({ name, values }) => [name, values.slice(-2)])).toEqual([
      ['', [100, 200]],
      ['web.1', [100, 200]],
    ])
    const onNode = { kind: 'node', nodeId: 'n1' } as const
    const there = chartOf(book.read(connectionId, onNode, '15m', now), onNode, 4)
    expect(there.cpu.map(({ name, values }) => [name, values.slice(-2)])).toEqual([['web.1', [null, 25]]])
  })

  it('falls back to per-minute data after a restart', () => {
    const file = fakeFile()
    const first = new HistoryBook(file)
    first.add({ connectionId, from: start, to: start + 2 * minute, samples: [node(40)] })
    first.settle(start + 2 * minute, true)
    const second = new HistoryBook(file)
    second.add({ connectionId, from: start + 3 * minute, to: start + 4 * minute, samples: [node(60)] })
    const now = start + 4 * minute - 1
    const subject = { kind: 'node', nodeId: 'n1' } as const
    const { cpu } = chartOf(second.read(connectionId, subject, '15m', now), subject, 4)
    const values = cpu[0]?.values.slice(-24) ?? []
    expect(values).toEqual([...Array(12).fill(40), ...Array(6).fill(null), ...Array(6).fill(60)])
    // The existing block for this hour is extended, not replaced.
    second.settle(now, true)
    expect(new HistoryBook(file).read(connectionId, subject, '24h', now).lines[0]?.values.cpu.at(-1)).toBe(
      (40 + 40 + 60) / 3,
    )
  })

  it('evicts old blocks even if writing fails', () => {
    const broken: BlockFile = {
      ...fakeFile(),
      write: () => {
        throw new Error('disk full')
      },
    }
    const book = new HistoryBook(broken)
    book.add({ connectionId, from: start, to: start + minute, samples: [node(40)] })
    expect(() => book.settle(start + minute, true)).toThrow('disk full')
    expect(() => book.settle(start + 30 * 60 * minute, true)).toThrow('disk full')
    expect(
      book.read(connectionId, { kind: 'node', nodeId: 'n1' }, '7d', start + 30 * 60 * minute).lines,
    ).toEqual([])
  })
})
