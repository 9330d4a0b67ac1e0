// Tests the metrics history with a real worker thread and a real database file.
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { expectMode } from '#testing/platform/platformFixture.ts'
import { openBlockFile } from './historyDatabase.ts'
import { openHistory, type History } from './historyClient.ts'
import type { StoredBlock } from './historyStore.ts'
import type { Sample } from './series.ts'

let folder = ''
let logged: string[] = []
const opened: History[] = []
const connectionId = 'c1'
const subject = { kind: 'service', name: 'shop_web' } as const

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-history-'))
  logged = []
})
afterEach(async () => {
  await Promise.all(opened.splice(0).map((each) => each.close()))
  rmSync(folder, { recursive: true, force: true })
})

function open(writes = true): History {
  const history = openHistory(folder, (_, message, facts) =>
    logged.push(`${message}: ${String(facts?.['reason'])}`),
  )
  history.setWrites(writes)
  opened.push(history)
  return history
}
const web = (cpu: number): Sample => ({
  kind: 'service',
  name: 'shop_web',
  owner: 'shop',
  nodeId: '',
  values: [cpu, 1e9, 10, 20],
})
const add = (history: History, cpu: number): void =>
  history.add({ connectionId, from: Date.now() - 120_000, to: Date.now(), samples: [web(cpu)] })
const cpuIn = async (history: History): Promise<number[]> => {
  const { lines } = await history.read(connectionId, subject, '1h')
  return (lines[0]?.values.cpu ?? []).filter((value) => !Number.isNaN(value))
}

it('survives a restart and is deleted with its connection', async () => {
  const first = open()
  add(first, 40)
  // Wait until the worker thread has started. On a busy computer, `close` could otherwise time out.
  await cpuIn(first)
  await first.close()
  expectMode(join(folder, 'swarmdeck.metrics.db'), 0o600)
  const second = open()
  const stored = await cpuIn(second)
  expect(stored.length).toBeGreaterThan(6)
  expect(new Set(stored)).toEqual(new Set([40]))
  second.forget(connectionId)
  expect(await cpuIn(second)).toEqual([])
})

it('can be read by a process that does not write it', async () => {
  const other = open(false)
  add(other, 10)
  await other.close()
  const writer = open()
  expect(await cpuIn(writer)).toEqual([])
  add(writer, 40)
  await writer.close()
  expect((await cpuIn(open(false))).length).toBeGreaterThan(6)
})

it('replaces a corrupt file, and runs in memory if the file cannot be created', async () => {
  const path = join(folder, 'swarmdeck.metrics.db')
  writeFileSync(path, 'not a database '.repeat(1000))
  const history = open()
  add(history, 40)
  expect((await cpuIn(history)).length).toBeGreaterThan(6)
  expect(existsSync(`${path}.damaged`)).toBe(true)
  expect(logged).toEqual([])
  await history.close()

  folder = join(folder, 'missing')
  const unwritable = open()
  add(unwritable, 40)
  expect((await cpuIn(unwritable)).length).toBeGreaterThan(6)
  expect(logged).toEqual([expect.stringContaining('no such file')])
})

/** Returns a function that opens a database with an intact schema and damaged table pages. */
function createDamagedFile() {
  const path = join(folder, 'pages.db')
  openBlockFile(path, 2 ** 20).close()
  writeFileSync(path, readFileSync(path).fill(0xff, 4096))
  return () => openBlockFile(path, 2 ** 20)
}

it('replaces a file when a read finds a damaged page', () => {
  const file = createDamagedFile()()
  expect(file.read(connectionId, subject, 1, 0)).toEqual([])
  file.close()
  expect(existsSync(join(folder, 'pages.db.damaged'))).toBe(true)
})

it('continues with the replacement that another process created', { tags: 'posix' }, () => {
  const openFile = createDamagedFile()
  const [writer, reader] = [openFile(), openFile()]
  for (const file of [writer, reader]) onTestFinished(() => file.close())
  const { values, ...key } = web(40)
  const block = { key, grain: 1, start: Date.now(), values: new Float32Array(values) }
  writer.write(connectionId, [block])
  expect(reader.read(connectionId, subject, 1, 0)).toEqual([block])
})

it('keeps the last hour in memory if the worker cannot start', async () => {
  const history = openHistory(folder, (_, message) => logged.push(message), join(folder, 'missing.js'))
  opened.push(history)
  add(history, 40)
  await vi.waitFor(() => expect(logged).toHaveLength(1), 10_000)
  await vi.waitFor(async () => {
    add(history, 40)
    expect((await cpuIn(history)).length).toBeGreaterThan(6)
  })
})

it('stays within its size limit by deleting the oldest data', () => {
  const path = join(folder, 'small.db')
  const maxBytes = 2 * 1024 * 1024
  const file = openBlockFile(path, maxBytes)
  const hour = 3_600_000
  const now = Math.floor(Date.now() / hour) * hour
  const block = (name: string, start: number): StoredBlock => ({
    key: { kind: 'service', name, owner: '', nodeId: '' },
    grain: 1,
    start,
    values: new Float32Array(240).fill(1),
  })
  const names = Array.from({ length: 100 }, (_, at) => `s${at}`)
  for (let ago = 40; ago >= 0; ago--)
    file.write(
      connectionId,
      names.map((name) => block(name, now - ago * hour)),
    )
  const stored = file.read(connectionId, { kind: 'service', name: 's7' }, 1, 0)
  file.close()
  expect(statSync(path).size).toBeLessThanOrEqual(maxBytes)
  expect(stored.length).toBeGreaterThan(5)
  expect(stored.length).toBeLessThan(41)
  expect(stored.some(({ start }) => start === now)).toBe(true)
})

it('keeps a node’s daily peaks after its 15-minute samples expire, and leaves gaps', async () => {
  const DAY_MS = 86_400_000
  const today = Date.now() - (Date.now() % DAY_MS)
  const node = { kind: 'node', name: 'n1', owner: '', nodeId: '' } as const
  const day = (key: StoredBlock['key'], daysAgo: number, peak: number): StoredBlock => ({
    key,
    grain: 2,
    start: today - daysAgo * DAY_MS,
    values: new Float32Array(5 * 96).fill(NaN).fill(10, 0, 9).fill(peak, 4, 5).fill(500, 96, 97),
  })
  const file = openBlockFile(join(folder, 'swarmdeck.metrics.db'), 2 ** 24)
  const task = { kind: 'task', name: 'web.1', owner: 'web', nodeId: 'n1' } as const
  file.write(connectionId, [
    day(node, 410, 99),
    day(node, 300, 70),
    day(task, 300, 5),
    day(node, 2, 80),
    day(task, 2, 5),
  ])
  // Each write first deletes the expired blocks.
  file.write(connectionId, [])
  expect(file.read(connectionId, { kind: 'node', nodeId: 'n1' }, 3, 0)).toHaveLength(1)
  file.close()
  const { times, lines } = await open().read(connectionId, { kind: 'node', nodeId: 'n1' }, '1y')
  expect(lines).toHaveLength(1)
  const { cpu, memory } = lines[0]!.values
  expect(
    times.flatMap((at, index) =>
      Number.isNaN(cpu[index]) ? [] : [[(today - at) / DAY_MS, cpu[index], memory[index]]],
    ),
  ).toEqual([
    [300, 70, 500],
    [2, 80, 500],
  ])
})
