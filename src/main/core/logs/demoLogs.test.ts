// Reads the combined logs of several services from the demo swarm.
import Dockerode from 'dockerode'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startDemoEngine, type DemoEngine } from '../../../demo/engine.ts'
import type { LogQuery } from '#shared/contract/logs.ts'
import { AppError } from '#shared/errors.ts'
import type { LogItem, LogLine } from '#shared/model/containers/logLine.ts'
import type { Engine } from '../docker/engine.ts'
import { readLogs } from './readLogs.ts'
import { searchHistory } from './searchHistory.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

let demo: DemoEngine
let engine: Engine
beforeAll(async () => {
  demo = await startDemoEngine({ nodes: 5, services: 12, speed: 20, randomEvents: false })
  const docker = new Dockerode({ socketPath: demo.socketPath })
  engine = { docker, apiVersion: '1.51', engineVersion: '28.5' }
})
afterAll(() => demo.close())

const linesOf = (item: LogItem): LogLine[] => (item.kind === 'lines' ? item.lines : [])
const read = (target: LogQuery['target'], follow: boolean, signal: AbortSignal, source = engine) =>
  readLogs(async () => source, { target, follow, tail: 20, since: undefined }, signal)

it.each([
  ['one stream per service', undefined],
  ['polling when sockets are scarce', 4],
])('follows a stack without missing or duplicate lines, using %s', async (_, maxSockets) => {
  const stop = new AbortController()
  const limited = { ...engine, ...(maxSockets === undefined ? {} : { maxSockets }) }
  const past: LogLine[] = []
  const live: LogLine[] = []
  let isLive = false
  for await (const item of read({ kind: 'stack', id: 'shop' }, true, stop.signal, limited)) {
    if (item.kind === 'live') isLive = true
    ;(isLive ? live : past).push(...linesOf(item))
    if (live.length >= 40) stop.abort()
  }
  const stamps = past.map((line) => line.at)
  expect(stamps).toEqual([...stamps].sort())
  const services = [...new Set(live.map((line) => line.serviceId))]
  expect(services.length).toBeGreaterThan(2)

  const expectedByTask = new Map<string, string[]>()
  for (const id of services) {
    for await (const item of read({ kind: 'service', id }, false, new AbortController().signal))
      for (const line of linesOf(item))
        expectedByTask.set(line.taskId, [...(expectedByTask.get(line.taskId) ?? []), line.at])
  }
  let compared = 0
  for (const [task, all] of expectedByTask) {
    const shown = [...past, ...live].filter((line) => line.taskId === task).map((line) => line.at)
    const last = shown.at(-1) ?? ''
    // The logs were read twice at different times, so compare only the time range that both results cover.
    const both = all.filter((at) => at <= last)
    expect(shown.filter((at) => at >= (all[0] ?? ''))).toEqual(both)
    compared += both.length
  }
  expect(compared).toBeGreaterThan(20)
})

it('reads only the selected services and reports their task names', async () => {
  const names = ['shop_web', 'shop_api']
  const items: LogItem[] = []
  for await (const item of read({ kind: 'services', ids: names }, false, new AbortController().signal))
    items.push(item)
  const tasks = items.flatMap((item) => (item.kind === 'tasks' ? item.tasks : []))
  const writers = new Set(items.flatMap(linesOf).map((line) => line.taskId))
  const found = [...writers].map((id) => tasks.find((task) => task.id === id)?.name.split('.')[0])
  expect(new Set(found)).toEqual(new Set(names))
})

it('searches locally and adds a note if a node has no shell', async () => {
  const cluster = {
    engine: () => Promise.resolve(engine),
    host: () => Promise.reject(new AppError('host.noShell', 'No shell there.')),
  }
  const query = {
    target: { kind: 'service', id: 'shop_api' },
    holds: ['Slow Query'],
    matchCase: false,
    since: '24h',
  } as const
  const items: LogItem[] = []
  for await (const item of searchHistory(cluster, query, new AbortController().signal)) items.push(item)
  const lines = items.flatMap(linesOf)
  expect(lines.length).toBeGreaterThan(5)
  expect(lines.filter((line) => !line.text.includes('slow query'))).toEqual([])
  expect(lines.map((line) => line.at)).toEqual(lines.map((line) => line.at).sort())
  expect(JSON.stringify(items)).toContain('downloaded and searched locally')
})
