// Measures the CPU and memory that idle connected clusters use: first twenty small ones, then a large one as
// well. The demo engines run in separate processes.
import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { z } from 'zod'
import { token } from '../src/testing/server/webHostFixture.ts'
import { openWebSocketWire } from '../src/renderer/api/webSocketWire.ts'
import { contract, type Client } from '../src/shared/contract/index.ts'
import { createClient } from '../src/shared/rpc/client.ts'
import { table } from './parts/figures.ts'
import { machine } from './parts/largeSwarm.ts'
import { endProcess, spentBy, startMeasuredApp } from './parts/measured.ts'

const clusters = 20
const nodes = 10
const services = 100
const large = { nodes: 500, services: 10_000 }
/** The wait between syncing the last cluster and measuring. */
const settleMs = 60_000

interface Idle {
  /** Percent of one core. */
  readonly cpu: number
  readonly memoryBytes: number
}

/** @param rounds the length of each measurement, in multiples of 20 s (default 3) */
export async function bench({ rounds = 3 }: { rounds?: number }): Promise<void> {
  const parts = join(import.meta.dirname, 'parts')
  const engines = fork(join(parts, 'demoEngines.ts'), [clusters, nodes, services].map(String))
  const largeEngine = fork(join(parts, 'demoEngines.ts'), [1, large.nodes, large.services].map(String))
  let app: ChildProcess | null = null
  const ending = new AbortController()
  try {
    const [sockets, largeSockets] = await Promise.all([socketsOf(engines), socketsOf(largeEngine)])
    const options = process.env['IDLE_NODE_OPTIONS']?.split(' ') ?? []
    const started = await startMeasuredApp([[...sockets, ...largeSockets].join(',')], options)
    app = started.app
    const client = createClient(contract, await openWebSocketWire(token, ending.signal, started.address))
    await pause(5000)
    const without = await watchIdle(app, 1)
    for (const index of sockets.keys()) {
      const endpoint = { kind: 'demo' as const, nodes, services }
      const { id } = await client.connections.add({ name: `cluster ${index + 1}`, readOnly: false, endpoint })
      await firstPicture(client, id)
    }
    await pause(settleMs)
    const connected = await watchIdle(app, rounds)
    await client.connections.add({ name: 'large', readOnly: false, endpoint: { kind: 'demo', ...large } })
    await client.connections.connectAll()
    await pause(settleMs)
    const text = report(without, connected, await watchIdle(app, rounds))
    console.log(text)
    const folder = join(import.meta.dirname, 'results')
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'idle.md'), text)
  } finally {
    ending.abort()
    if (app !== null) await endProcess(app)
    await endProcess(engines)
    await endProcess(largeEngine)
  }
}

const socketsOf = async (engines: ChildProcess): Promise<string[]> =>
  z.array(z.string()).parse((await once(engines, 'message'))[0])

async function firstPicture(client: Client, connectionId: string): Promise<void> {
  for await (const { synced } of client.cluster.watch({ connectionId })) if (synced) return
}

async function watchIdle(app: ChildProcess, rounds: number): Promise<Idle> {
  const watched = rounds * 20_000
  const before = await spentBy(app)
  await pause(watched)
  const { cpu, memoryBytes } = await spentBy(app)
  return { cpu: (100 * (cpu - before.cpu)) / watched, memoryBytes }
}

function report(without: Idle, connected: Idle, withLarge: Idle): string {
  const row = (name: string, { cpu, memoryBytes }: Idle): string[] => [
    name,
    `${cpu.toFixed(1)}%`,
    `${Math.round(memoryBytes / 2 ** 20)} MiB`,
  ]
  const each = {
    cpu: (connected.cpu - without.cpu) / clusters,
    memoryBytes: (connected.memoryBytes - without.memoryBytes) / clusters,
  }
  return `# Idle clusters

${table(
  ['', 'CPU (of one core)', 'memory'],
  [
    row('no cluster', without),
    row(`${clusters} connected clusters`, connected),
    ['per cluster', `${each.cpu.toFixed(2)}%`, `${(each.memoryBytes / 2 ** 20).toFixed(1)} MiB`],
    row(`plus one with ${large.services} services`, withLarge),
  ],
)}

\`npm run bench -- idle\`: each cluster has ${nodes} nodes and ${services} services, and is a demo engine on a socket. Alerts and metrics run as usual.

${machine()}
`
}
