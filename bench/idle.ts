// Measures Swarmdeck's CPU and memory usage while it is connected to idle clusters. It starts with twenty
// small clusters and then adds a large one. The demo engines run in separate processes.
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { z } from 'zod'
import { token } from '#testing/server/webHostFixture.ts'
import { openWebSocketTransport } from '#api/webSocketTransport.ts'
import { contract } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import { waitForSync } from './helpers/savedDemo.ts'
import { formatTable } from './helpers/stats.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { stopProcess, getResourceUsage, startMeasuredApp } from './helpers/appProcess.ts'

const CLUSTER_COUNT = 20
const NODE_COUNT = 10
const SERVICE_COUNT = 100
const large = { nodes: 500, services: 10_000 }
/** How long to wait after the last cluster has loaded before the measurement starts. */
const SETTLE_MS = 60_000

interface IdleUsage {
  /** Percent of one core. */
  readonly cpu: number
  readonly memoryBytes: number
}

/** @param rounds the length of each measurement, in multiples of 20 s (default 3) */
export async function bench({ rounds = 3 }: { rounds?: number }): Promise<void> {
  const helpersDir = join(import.meta.dirname, 'helpers')
  const engines = fork(
    join(helpersDir, 'demoEngines.ts'),
    [CLUSTER_COUNT, NODE_COUNT, SERVICE_COUNT].map(String),
  )
  const largeEngine = fork(join(helpersDir, 'demoEngines.ts'), [1, large.nodes, large.services].map(String))
  let app: ChildProcess | null = null
  const controller = new AbortController()
  try {
    const [sockets, largeSockets] = await Promise.all([socketsOf(engines), socketsOf(largeEngine)])
    const options = process.env['IDLE_NODE_OPTIONS']?.split(' ') ?? []
    const started = await startMeasuredApp([[...sockets, ...largeSockets].join(',')], options)
    app = started.app
    const client = createClient(
      contract,
      await openWebSocketTransport(token, controller.signal, started.address),
    )
    await pause(5000)
    const baseline = await measureIdle(app, 1)
    for (const index of sockets.keys()) {
      const endpoint = { kind: 'demo' as const, nodes: NODE_COUNT, services: SERVICE_COUNT }
      const { id } = await client.connections.add({ name: `cluster ${index + 1}`, readOnly: false, endpoint })
      await waitForSync(client, id)
    }
    await pause(SETTLE_MS)
    const connected = await measureIdle(app, rounds)
    await client.connections.add({ name: 'large', readOnly: false, endpoint: { kind: 'demo', ...large } })
    await client.connections.connectAll()
    await pause(SETTLE_MS)
    const text = formatReport(baseline, connected, await measureIdle(app, rounds))
    console.log(text)
    const folder = join(import.meta.dirname, 'results')
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'idle.md'), text)
  } finally {
    controller.abort()
    if (app !== null) await stopProcess(app)
    await stopProcess(engines)
    await stopProcess(largeEngine)
  }
}

const socketsOf = async (engines: ChildProcess): Promise<string[]> =>
  z.array(z.string()).parse((await once(engines, 'message'))[0])

async function measureIdle(app: ChildProcess, rounds: number): Promise<IdleUsage> {
  const durationMs = rounds * 20_000
  const before = await getResourceUsage(app)
  await pause(durationMs)
  const { cpu, memoryBytes } = await getResourceUsage(app)
  return { cpu: (100 * (cpu - before.cpu)) / durationMs, memoryBytes }
}

function formatReport(baseline: IdleUsage, connected: IdleUsage, withLarge: IdleUsage): string {
  const row = (name: string, { cpu, memoryBytes }: IdleUsage): string[] => [
    name,
    `${cpu.toFixed(1)}%`,
    `${Math.round(memoryBytes / 2 ** 20)} MiB`,
  ]
  const perCluster = {
    cpu: (connected.cpu - baseline.cpu) / CLUSTER_COUNT,
    memoryBytes: (connected.memoryBytes - baseline.memoryBytes) / CLUSTER_COUNT,
  }
  return `# Idle clusters

${formatTable(
  ['', 'CPU (of one core)', 'memory'],
  [
    row('no cluster', baseline),
    row(`${CLUSTER_COUNT} connected clusters`, connected),
    ['per cluster', `${perCluster.cpu.toFixed(2)}%`, `${(perCluster.memoryBytes / 2 ** 20).toFixed(1)} MiB`],
    row(`plus one with ${large.services} services`, withLarge),
  ],
)}

\`npm run bench -- idle\`: each cluster has ${NODE_COUNT} nodes and ${SERVICE_COUNT} services, and is a demo engine on a socket. Alerts and metrics run as usual.

${describeMachine()}
`
}
