// Checks whether memory grows while a client watches a swarm that changes all day. The demo engine runs at
// 120 times real speed, so an hour takes 30 s.
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as pause } from 'node:timers/promises'
import Dockerode from 'dockerode'
import { token } from '../src/testing/server/webHostFixture.ts'
import { openWebSocketWire } from '../src/renderer/api/webSocketWire.ts'
import { contract } from '../src/shared/contract/index.ts'
import { createClient } from '../src/shared/rpc/client.ts'
import { table } from './parts/figures.ts'
import { machine } from './parts/largeSwarm.ts'
import { lookOn } from './parts/lookOn.ts'
import { endProcess, spentBy, startMeasuredApp } from './parts/measured.ts'
import type { Spent } from './parts/measuredApp.ts'

const speed = 120
const hourMs = 3_600_000 / speed
const nodes = 10
const services = 100
/** Long enough for the histories with limited retention to fill up. */
const warmUp = 4
/** Swarm and the cluster state keep five tasks per slot. This many services reach that limit in the warm-up. */
const updated = 8

/** @param rounds hours after the warm-up (default 8) */
export async function bench({ rounds = 8 }: { rounds?: number }): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-hours-'))
  const socket = join(folder, 'docker.sock')
  const size = [`--nodes=${nodes}`, `--services=${services}`]
  const engine = spawn(
    process.execPath,
    [
      join(import.meta.dirname, '..', 'src', 'demo', 'main.ts'),
      ...size,
      `--socket=${socket}`,
      `--speed=${speed}`,
    ],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  )
  const ending = new AbortController()
  const { signal } = ending
  let app: ChildProcess | null = null
  try {
    await once(createInterface(engine.stdout), 'line')
    const options = process.env['HOURS_NODE_OPTIONS']?.split(' ') ?? []
    const started = await startMeasuredApp([socket], ['--expose-gc', ...options])
    app = started.app
    const client = createClient(contract, await openWebSocketWire(token, signal, started.address))
    const { id } = await client.connections.openDemo({ nodes, services })
    await lookOn(client, id, signal)
    const changes = change(new Dockerode({ socketPath: socket }), signal)
    // Awaited below. An unhandled rejection would exit without stopping the demo engine.
    changes.catch(() => {})
    const measured: Spent[] = []
    await pause(warmUp * hourMs)
    for (let hour = 0; hour <= rounds; hour++) {
      measured.push(await spentBy(app))
      if (hour < rounds) await pause(hourMs)
    }
    ending.abort()
    const text = report(measured, await changes)
    console.log(text)
    const results = join(import.meta.dirname, 'results')
    mkdirSync(results, { recursive: true })
    writeFileSync(join(results, 'hours.md'), text)
  } finally {
    ending.abort()
    if (app !== null) await endProcess(app)
    engine.kill()
    rmSync(folder, { recursive: true, force: true })
  }
}

/**
 * Updates a service every 5 simulated minutes, and drains or reactivates a node every 30. Resolves to the
 * number of updates.
 */
async function change(docker: Dockerode, signal: AbortSignal): Promise<number> {
  let updates = 0
  while (!signal.aborted) {
    const all = await docker.listServices()
    const service = all[updates % updated]
    if (service?.Spec !== undefined && service.Version !== undefined) {
      const template = service.Spec.TaskTemplate
      const forced = { ...template, ForceUpdate: (template?.ForceUpdate ?? 0) + 1 }
      try {
        await docker
          .getService(service.ID)
          .update({ ...service.Spec, version: service.Version.Index, TaskTemplate: forced })
      } catch (error) {
        // The previous rollout changed the service's version after it was read.
        if (String(error).includes('out of sequence')) continue
        throw error
      }
    }
    if (updates % 6 === 0) await switchNode(docker)
    updates += 1
    await pause(hourMs / 12, undefined, { signal }).catch(() => {})
  }
  return updates
}

/** Drains or reactivates the last node. */
async function switchNode(docker: Dockerode): Promise<void> {
  const node = (await docker.listNodes()).at(-1)
  if (node?.Spec === undefined) return
  const Availability = node.Spec.Availability === 'drain' ? 'active' : 'drain'
  // Dockerode's types do not declare that this returns a promise.
  await Promise.resolve(
    docker.getNode(node.ID).update({ ...node.Spec, version: node.Version?.Index, Availability }),
  )
}

function report(measured: readonly Spent[], updates: number): string {
  const mib = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`
  const rows = measured.map(({ heapBytes, memoryBytes }, hour) => [
    `after ${hour} h`,
    mib(heapBytes),
    mib(memoryBytes),
  ])
  return `# A day of changes

${table(['', 'live heap', 'process memory'], rows)}

\`npm run bench -- hours\`: a client watches ${nodes} nodes and ${services} services on the demo engine, which runs at ${speed} times real speed. Tasks crash and jobs run. There are also ${updates} updates to ${updated} services, and a node is drained or reactivated every half hour. Measured after garbage collection, following a ${warmUp} h warm-up.

${machine()}
`
}
