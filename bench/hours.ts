// Whether memory grows with a swarm that changes all day while somebody looks at it. The demo engine lives 120 times as fast: an hour
// takes 30 s.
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
/** Hours until what is kept for a while is full. */
const warmUp = 4
/** Swarm keeps five tasks a slot, and so does the picture: those of so many services are full after the warm-up. */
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
    // Its failure is heard at the end, so that the engine is ended all the same.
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

/** Updates a service every five minutes of that time, and takes a node away every half hour. Resolves to how many updates there were. */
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
        // Its last update has moved on since it was read.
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

/** Drains the last node, or takes it back. */
async function switchNode(docker: Dockerode): Promise<void> {
  const node = (await docker.listNodes()).at(-1)
  if (node?.Spec === undefined) return
  const Availability = node.Spec.Availability === 'drain' ? 'active' : 'drain'
  // Its types do not tell that it is a promise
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

${table(['', 'objects in use', 'memory of the process'], rows)}

\`npm run bench -- hours\`: a watcher looks on at ${nodes} nodes and ${services} services of the demo engine, which lives ${speed} times as fast. Tasks crash and jobs run; beside that ${updates} updates of ${updated} services, and a node that is drained and taken back every half hour. Measured after garbage collection, from ${warmUp} h on.

${machine()}
`
}
