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
import { token } from '#testing/server/webHostFixture.ts'
import { openWebSocketTransport } from '#api/webSocketTransport.ts'
import { contract } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import { formatTable } from './helpers/stats.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { simulateViewer } from './helpers/simulateViewer.ts'
import { stopProcess, getResourceUsage, startMeasuredApp } from './helpers/appProcess.ts'
import type { ResourceUsage } from './helpers/appProcessEntry.ts'

const SPEED_FACTOR = 120
const SIMULATED_HOUR_MS = 3_600_000 / SPEED_FACTOR
const NODE_COUNT = 10
const SERVICE_COUNT = 100
/**
 * Swarmdeck keeps several histories of limited size. The warm-up lets them fill up before the measurement
 * starts, so that their growth is not mistaken for a memory leak.
 */
const WARM_UP_HOURS = 4
/**
 * Update only a few services, so that their task histories (five tasks per slot) fill up during the warm-up.
 */
const UPDATED_SERVICE_COUNT = 8

/** @param rounds the number of simulated hours to measure after the warm-up */
export async function bench({ rounds = 8 }: { rounds?: number }): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-hours-'))
  const socket = join(folder, 'docker.sock')
  const sizeArgs = [`--nodes=${NODE_COUNT}`, `--services=${SERVICE_COUNT}`]
  const engine = spawn(
    process.execPath,
    [
      join(import.meta.dirname, '..', 'src', 'demo', 'main.ts'),
      ...sizeArgs,
      `--socket=${socket}`,
      `--speed=${SPEED_FACTOR}`,
    ],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  )
  const controller = new AbortController()
  const { signal } = controller
  let app: ChildProcess | null = null
  try {
    await once(createInterface(engine.stdout), 'line')
    const options = process.env['HOURS_NODE_OPTIONS']?.split(' ') ?? []
    const started = await startMeasuredApp([socket], ['--expose-gc', ...options])
    app = started.app
    const client = createClient(contract, await openWebSocketTransport(token, signal, started.address))
    const { id } = await client.connections.openDemo({ nodes: NODE_COUNT, services: SERVICE_COUNT })
    await simulateViewer(client, id, signal)
    const changes = generateChanges(new Dockerode({ socketPath: socket }), signal)
    // This promise is awaited later. Without a handler, an early rejection would end the process and leave the
    // demo engine running.
    changes.catch(() => {})
    const samples: ResourceUsage[] = []
    await pause(WARM_UP_HOURS * SIMULATED_HOUR_MS)
    for (let hour = 0; hour <= rounds; hour++) {
      samples.push(await getResourceUsage(app))
      if (hour < rounds) await pause(SIMULATED_HOUR_MS)
    }
    controller.abort()
    const text = formatReport(samples, await changes)
    console.log(text)
    const results = join(import.meta.dirname, 'results')
    mkdirSync(results, { recursive: true })
    writeFileSync(join(results, 'hours.md'), text)
  } finally {
    controller.abort()
    if (app !== null) await stopProcess(app)
    engine.kill()
    rmSync(folder, { recursive: true, force: true })
  }
}

/**
 * Updates a service every 5 simulated minutes, and drains or reactivates a node every 30 simulated minutes.
 * Runs until `signal` aborts, then resolves to the number of service updates.
 */
async function generateChanges(docker: Dockerode, signal: AbortSignal): Promise<number> {
  let updates = 0
  while (!signal.aborted) {
    const services = await docker.listServices()
    const service = services[updates % UPDATED_SERVICE_COUNT]
    if (service?.Spec !== undefined && service.Version !== undefined) {
      const template = service.Spec.TaskTemplate
      const forcedTemplate = { ...template, ForceUpdate: (template?.ForceUpdate ?? 0) + 1 }
      try {
        await docker
          .getService(service.ID)
          .update({ ...service.Spec, version: service.Version.Index, TaskTemplate: forcedTemplate })
      } catch (error) {
        // A rollout that was still in progress changed the service's version. Read the service again and retry.
        if (String(error).includes('out of sequence')) continue
        throw error
      }
    }
    if (updates % 6 === 0) await toggleDrain(docker)
    updates += 1
    await pause(SIMULATED_HOUR_MS / 12, undefined, { signal }).catch(() => {})
  }
  return updates
}

/** Drains or reactivates the last node. */
async function toggleDrain(docker: Dockerode): Promise<void> {
  const node = (await docker.listNodes()).at(-1)
  if (node?.Spec === undefined) return
  const Availability = node.Spec.Availability === 'drain' ? 'active' : 'drain'
  // Dockerode's types do not declare that this returns a promise.
  await Promise.resolve(
    docker.getNode(node.ID).update({ ...node.Spec, version: node.Version?.Index, Availability }),
  )
}

function formatReport(samples: readonly ResourceUsage[], updates: number): string {
  const mib = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`
  const rows = samples.map(({ heapBytes, memoryBytes }, hour) => [
    `after ${hour} h`,
    mib(heapBytes),
    mib(memoryBytes),
  ])
  return `# A day of changes

${formatTable(['', 'live heap', 'process memory'], rows)}

\`npm run bench -- hours\`: a client watches ${NODE_COUNT} nodes and ${SERVICE_COUNT} services on the demo engine, which runs at ${SPEED_FACTOR} times real speed. Tasks crash and jobs run. There are also ${updates} updates to ${UPDATED_SERVICE_COUNT} services, and a node is drained or reactivated every half hour. Measured after garbage collection, following a ${WARM_UP_HOURS} h warm-up.

${describeMachine()}
`
}
