// The tests connect directly to the demo engine's socket, which simulates a node without shell access.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { z } from 'zod'
import { startDemoEngine, type DemoEngine } from '../../../demo/engine.ts'
import { requestJson } from '#core/docker/readRequests.ts'
import type { Host } from '#core/hosts/host.ts'
import { localDeps } from '#testing/docker/hostFixture.ts'
import { openHost } from '#core/hosts/openHost.ts'
import { computeNodeMetrics } from './nodeMetrics.ts'
import { NodeTaskMetrics } from './taskMetrics.ts'
import { openReader, type TaskContainer } from './nodeMetricsReader.ts'

let folder = ''
let engine: DemoEngine
let host: Host
const { signal } = new AbortController()

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'swarmdeck-stats-'))
  engine = await startDemoEngine({ nodes: 1, services: 12, randomEvents: false })
  host = openHost(localDeps(folder))({ kind: 'local', socket: engine.socketPath }, { hops: [] })
})
afterEach(async () => {
  await host.close()
  await engine.close()
  rmSync(folder, { recursive: true, force: true })
})

const listed = z.array(z.object({ Id: z.string(), Labels: z.record(z.string(), z.string()) }))

it(
  'reads container stats from Docker and reports why host metrics are missing',
  { tags: 'posix' },
  async () => {
    const response = await requestJson(
      await host.engine(signal),
      { path: '/containers/json', about: 'containers' },
      signal,
    )
    const containers = listed.parse(response).map(({ Id, Labels }): TaskContainer => ({
      containerId: Id,
      id: Labels['com.docker.swarm.task.id'] ?? '',
      serviceId: Labels['com.docker.swarm.service.id'] ?? '',
    }))
    const gone = { containerId: 'f'.repeat(64), id: 'gone', serviceId: 'gone' }
    const reader = await openReader(host, signal)
    const before = await reader.read([...containers, gone], signal)
    let now = before
    while (now === before) now = await reader.read(containers, signal)
    reader.close()

    expect(now.partialError).toMatchObject({
      code: 'host.noShell',
      message: expect.stringContaining('runs in a virtual machine or on another host'),
    })
    expect(computeNodeMetrics('n1', { before, now })).toMatchObject({
      cpuPercent: null,
      memoryUsed: null,
      diskUsed: null,
      memoryTotal: 17179869184,
      cores: 8,
    })
    const tasks = [...new NodeTaskMetrics('n1').update(before.tasks).update(now.tasks)]
    expect(tasks).toHaveLength(containers.length)
    for (const { cpuPercent, memoryUsed, networkIn, diskWrite } of tasks) {
      expect(cpuPercent).toBeGreaterThan(0)
      expect(memoryUsed).toBeGreaterThan(1e6)
      expect(networkIn).toBeGreaterThan(0)
      expect(diskWrite).toBeGreaterThan(0)
    }
    expect(tasks.some(({ memoryLimit }) => memoryLimit === null)).toBe(true)
  },
)
