import { describe, expect, it } from 'vitest'
import { buildCharts } from './buildCharts.ts'
import { HistoryStore, mergeValues, type BlockFile, type StoredBlock } from './historyStore.ts'
import { belongsTo, idOf, type SeriesKey, type Sample } from './series.ts'

const connectionId = 'c1'
const MINUTE_MS = 60_000
/** Aligned to the block boundaries of all resolutions. */
const start = 1_800_000_000_000 - (1_800_000_000_000 % (24 * 60 * MINUTE_MS))

const node = (cpu: number): Sample => ({
  kind: 'node',
  name: 'n1',
  owner: '',
  nodeId: '',
  values: [cpu, 100, 1, 2, 3],
})
const task = (slot: string, nodeId: string, cpu: number): Sample => ({
  kind: 'task',
  name: `web.${slot}`,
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

function fakeFile(): BlockFile & { readonly blocks: Map<string, StoredBlock> } {
  const blocks = new Map<string, StoredBlock>()
  const id = (key: SeriesKey, grain: number, at: number): string => `${idOf(key)}|${grain}|${at}`
  return {
    blocks,
    read: (_, subject, grain) =>
      [...blocks.values()].filter((block) => block.grain === grain && belongsTo(block.key, subject)),
    write: (_, written) => {
      for (const block of written) {
        const slot = id(block.key, block.grain, block.start)
        blocks.set(slot, { ...block, values: mergeValues(block.values.slice(), blocks.get(slot)?.values) })
      }
    },
  }
}

describe('the history', () => {
  it('stores the mean of each interval and leaves gaps without readings', () => {
    const store = new HistoryStore(null)
    store.add({ connectionId, from: start, to: start + 5000, samples: [node(10)] })
    store.add({ connectionId, from: start + 5000, to: start + 10_000, samples: [node(30)] })
    store.add({ connectionId, from: start + 20_000, to: start + 40_000, samples: [node(50)] })
    const past = store.read(connectionId, { kind: 'node', nodeId: 'n1' }, '15m', start + 39_999)
    const { times, cpu, disk } = buildCharts(past, { kind: 'node', nodeId: 'n1' }, 4)
    expect(times.at(-1)).toBe(start + 30_000)
    expect(times).toHaveLength(90)
    expect(cpu).toHaveLength(1)
    expect(cpu[0]?.values.slice(-5)).toEqual([null, 20, null, 50, 50])
    expect(disk[0]?.values.at(-1)).toBe(3)
  })

  it('uses per-minute data, even for the 15-minute chart, if a cluster is polled slowly', () => {
    const store = new HistoryStore(null)
    const paceMs = 30_000
    store.add({ connectionId, from: start, to: start + paceMs, samples: [node(10)], paceMs })
    store.add({ connectionId, from: start + paceMs, to: start + MINUTE_MS, samples: [node(30)], paceMs })
    const past = store.read(connectionId, { kind: 'node', nodeId: 'n1' }, '15m', start + MINUTE_MS - 1)
    expect(past.lines[0]?.values.cpu.slice(-7)).toEqual([NaN, 20, 20, 20, 20, 20, 20])
  })

  it('continues a series when its task moves, and charts the task on each node only while it ran there', () => {
    const store = new HistoryStore(null)
    store.add({ connectionId, from: start, to: start + 10_000, samples: [task('1', 'n1', 100), web(100)] })
    store.add({
      connectionId,
      from: start + 10_000,
      to: start + 20_000,
      samples: [task('1', 'n2', 200), web(200)],
    })
    const now = start + 19_999
    const service = { kind: 'service', name: 'web' } as const
    const { cpu } = buildCharts(store.read(connectionId, service, '15m', now), service, 0)
    expect(cpu.map(({ name, values }) => [name, values.slice(-2)])).toEqual([
      ['', [100, 200]],
      ['web.1', [100, 200]],
    ])
    const onNode = { kind: 'node', nodeId: 'n1' } as const
    const there = buildCharts(store.read(connectionId, onNode, '15m', now), onNode, 4)
    expect(there.cpu.map(({ name, values }) => [name, values.slice(-2)])).toEqual([['web.1', [null, 25]]])
  })

  it('falls back to per-minute data after a restart', () => {
    const file = fakeFile()
    const first = new HistoryStore(file)
    first.add({ connectionId, from: start, to: start + 2 * MINUTE_MS, samples: [node(40)] })
    first.flush(start + 2 * MINUTE_MS, true)
    const second = new HistoryStore(file)
    second.add({ connectionId, from: start + 3 * MINUTE_MS, to: start + 4 * MINUTE_MS, samples: [node(60)] })
    const now = start + 4 * MINUTE_MS - 1
    const subject = { kind: 'node', nodeId: 'n1' } as const
    const { cpu } = buildCharts(second.read(connectionId, subject, '15m', now), subject, 4)
    const values = cpu[0]?.values.slice(-24) ?? []
    expect(values).toEqual([...Array(12).fill(40), ...Array(6).fill(null), ...Array(6).fill(60)])
    // The existing block for this hour is extended, not replaced.
    second.flush(now, true)
    expect(new HistoryStore(file).read(connectionId, subject, '24h', now).lines[0]?.values.cpu.at(-1)).toBe(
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
    const store = new HistoryStore(broken)
    store.add({ connectionId, from: start, to: start + MINUTE_MS, samples: [node(40)] })
    expect(() => store.flush(start + MINUTE_MS, true)).toThrow('disk full')
    expect(() => store.flush(start + 30 * 60 * MINUTE_MS, true)).toThrow('disk full')
    expect(
      store.read(connectionId, { kind: 'node', nodeId: 'n1' }, '7d', start + 30 * 60 * MINUTE_MS).lines,
    ).toEqual([])
  })
})
