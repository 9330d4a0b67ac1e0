// Tests the demo swarm's metrics end to end through the API handlers.
import { afterEach, beforeEach, expect, it } from 'vitest'
import { z } from 'zod'
import type { HandlerContext } from '#shared/contract/index.ts'
import { clusterMetrics, metricsHistory, type ClusterMetrics, type TaskScope } from '#shared/model/metrics.ts'
import { sendRequest, startTestHost } from '#testing/server/webHostFixture.ts'
import type { App } from '../../app.ts'
import { testApp } from '#testing/appFixture.ts'

let app: App
const stop = new AbortController()
const context: HandlerContext = { signal: stop.signal, caller: { via: 'desktop', user: 'ana' } }

beforeEach(async () => {
  app = await testApp()
})
afterEach(async () => {
  await app.close()
})

/** The first snapshot that has rates for all nodes. */
async function waitForRates(connectionId: string, tasksOf: TaskScope | null = null): Promise<ClusterMetrics> {
  for await (const metrics of app.handlers.metrics.watch({ connectionId, tasksOf }, context)) {
    if (metrics.nodes.length === 5 && metrics.nodes.every(({ cpuPercent }) => cpuPercent !== null))
      return metrics
  }
  throw new Error('The metrics stream ended early.')
}

const total = (numbers: ReadonlyArray<number | null>): number =>
  numbers.reduce<number>((sum, number) => sum + (number ?? 0), 0)

it('aggregates container metrics by service across all nodes', async () => {
  const { id } = await app.handlers.connections.openDemo({ nodes: 5, services: 12 }, context)
  const services = await app.handlers.services.list({ connectionId: id }, context)
  const web = services.find(({ name }) => name === 'shop_web')
  const metrics = clusterMetrics.parse(await waitForRates(id, { kind: 'service', id: web?.id ?? '' }))
  expect(metrics.missing).toEqual([])
  for (const node of metrics.nodes) {
    expect(node.cpuPercent).toBeGreaterThan(0)
    expect(node.perCore).toHaveLength(node.cores)
    expect(node.memoryUsed).toBeLessThan(node.memoryTotal ?? 0)
  }
  const { tasks } = metrics
  const aggregated = metrics.services.find(({ serviceId }) => serviceId === web?.id)
  expect(tasks).toHaveLength(6)
  expect(aggregated).toMatchObject({ measured: 6, running: 6, memoryLimit: null })
  expect(aggregated?.cpuPercent).toBeGreaterThan(20)
  expect(aggregated?.cpuPercent).toBeCloseTo(total(tasks.map(({ cpuPercent }) => cpuPercent)), 5)
  expect(aggregated?.memoryUsed).toBe(total(tasks.map(({ memoryUsed }) => memoryUsed)))
})

it('has history from the first request', async () => {
  const { id: connectionId } = await app.handlers.connections.openDemo({ nodes: 5, services: 12 }, context)
  const [node] = await app.handlers.nodes.list({ connectionId }, context)
  const subject = { kind: 'node', id: node?.id ?? '' } as const
  const { cpu } = metricsHistory.parse(
    await app.handlers.metrics.history({ connectionId, subject, range: '15m' }, context),
  )
  expect(cpu[0]?.values.filter((value) => value !== null).length).toBeGreaterThan(80)
})

it('records chart series, with markers for actions', async () => {
  const { id: connectionId } = await app.handlers.connections.openDemo({ nodes: 5, services: 12 }, context)
  const services = await app.handlers.services.list({ connectionId }, context)
  const serviceId = services.find(({ name }) => name === 'shop_cache')?.id ?? ''
  await app.handlers.actions.run(
    { connectionId, action: { kind: 'service.scale', service: 'shop_cache', replicas: 3 } },
    context,
  )
  await waitForRates(connectionId)
  const asked = { connectionId, subject: { kind: 'service', id: serviceId }, range: '15m' } as const
  const { times, cpu, memory, network, byNode, bounds, marks } = metricsHistory.parse(
    await app.handlers.metrics.history(asked, context),
  )
  expect(cpu.map(({ name }) => name)).toEqual(expect.arrayContaining(['', 'shop_cache.1', 'shop_cache.2']))
  for (const { values } of [...cpu, ...memory, ...network]) expect(values).toHaveLength(times.length)
  const newest = (name: string): number => memory.find((line) => line.name === name)?.values.at(-1) ?? NaN
  expect(newest('')).toBeGreaterThan(newest('shop_cache.1') * 1.5)
  const perNode = byNode.memory.map(({ values }) => values.at(-1) ?? 0)
  // Approximate, because some tasks started during the last averaging interval.
  expect(total(perNode) / newest('')).toBeCloseTo(1, 0)
  expect(bounds).toMatchObject({ memoryLimit: 512 * 1024 ** 2, cpuLimit: null })
  expect(marks).toMatchObject([{ text: 'Scale to 3 replicas' }])
  // The demo comes with a month of simulated history.
  const month = await app.handlers.metrics.history({ ...asked, range: '30d' }, context)
  expect(month.cpu[0]?.values.filter((value) => value !== null).length).toBeGreaterThan(350)
})

it('serves the same metrics through REST and Prometheus', async () => {
  await app.handlers.connections.openDemo({ nodes: 5, services: 12 }, context)
  const host = await startTestHost(app.handlers)
  try {
    const data = async (path: string): Promise<unknown> =>
      (await sendRequest(host, 'GET', path)).json?.['data']
    const now = responseSchema.parse(await data('/api/swarm/metrics'))
    expect(now.nodes).toHaveLength(5)
    expect(now.services).toHaveLength(12)
    const [node] = now.nodes
    for (const path of [`nodes/${node?.id}`, `nodes/${node?.name}`, 'services/shop_web'])
      expect(metricsHistory.parse(await data(`/api/swarm/${path}/metrics?range=1h`)).cpu[0]?.name).toBe('')
    expect(
      (await sendRequest(host, 'GET', '/api/swarm/services/shop_web/metrics?range=2h')).json,
    ).toMatchObject({
      code: 'input.invalid',
      field: 'range',
    })
    const year = metricsHistory.parse(await data(`/api/swarm/nodes/${node?.id.slice(0, 8)}/metrics?range=1y`))
    expect(year.disk[0]?.values.filter((value) => value !== null)).toHaveLength(365)
    expect(
      (await sendRequest(host, 'GET', '/api/swarm/services/shop_web/metrics?range=1y')).json,
    ).toMatchObject({ code: 'input.invalid', field: 'range' })
    const { text } = await sendRequest(host, 'GET', '/metrics')
    const connection = 'connection="Demo swarm"'
    expect(text).toContain(`swarmdeck_node_memory_total_bytes{${connection},node="${node?.name}"`)
    expect(text).toMatch(
      new RegExp(`swarmdeck_service_cpu_percent{${connection},service="shop_web"} [\\d.]+\n`),
    )
  } finally {
    await host.close()
  }
})

const positive = z.number().positive()
/** The schema rejects unknown fields, because scripts rely on the exact shape of the response. */
const responseSchema = z.strictObject({
  nodes: z.array(
    z.strictObject({
      id: z.string(),
      name: z.string(),
      cpuPercent: positive.max(100),
      cores: positive,
      memoryUsed: positive,
      memoryTotal: positive,
      diskUsed: positive,
      diskTotal: positive,
      at: z.iso.datetime(),
    }),
  ),
  services: z.array(
    z.strictObject({
      name: z.string(),
      cpuPercent: z.number().nullable(),
      memoryUsed: z.number().nullable(),
      restarts: z.number(),
    }),
  ),
})
