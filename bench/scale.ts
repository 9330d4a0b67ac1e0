// Measures Swarmdeck with 1,000 and 10,000 services, and compares it with `docker service ls`. Both use the
// same demo engine, which runs in a separate process so that its work is not counted.
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { z } from 'zod'
import { token } from '#testing/server/webHostFixture.ts'
import { openWebSocketTransport } from '#api/webSocketTransport.ts'
import { action, type ActionInput } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import { computeStats, formatTable } from './helpers/stats.ts'
import { describeMachine, SERVICES_PER_NODE, SERVICE_COUNTS, startLargeSwarm } from './helpers/largeSwarm.ts'
import { simulateViewer } from './helpers/simulateViewer.ts'
import { getResourceUsage } from './helpers/appProcess.ts'

/**
 * After the cluster state has loaded, the benchmark waits for SETTLE_MS, then measures idle CPU usage for
 * MEASURE_MS. The measurement covers two metrics polls, even in the largest swarm.
 */
const SETTLE_MS = 30_000
const MEASURE_MS = 125_000
const run = promisify(execFile)

interface Measurement {
  /** Milliseconds from the request to connect until the whole cluster state has loaded. */
  readonly firstSync: number
  readonly firstList: number
  readonly repeatedList: number
  /** Milliseconds until Docker accepts the action. A restart reads one service, and an edit reads all. */
  readonly restart: number
  readonly edit: number
  /** The duration of `docker service ls` in milliseconds. Null if the command is not installed or fails. */
  readonly dockerList: number | null
  /** Percent of one core. */
  readonly idleCpu: number
  readonly memoryBytes: number
}

/** @param rounds how many times the request for the service list is repeated */
export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  const requestedSize = process.env['SCALE_SERVICES']
  const results = new Map<number, Measurement>()
  for (const services of requestedSize === undefined ? SERVICE_COUNTS : [Number(requestedSize)])
    results.set(services, await measure(services, rounds))
  const text = formatReport(results, rounds)
  console.log(text)
  if (requestedSize !== undefined) return
  const folder = join(import.meta.dirname, 'results')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'scale.md'), text)
}

async function measure(services: number, rounds: number): Promise<Measurement> {
  const nodes = services / SERVICES_PER_NODE
  const execArgv = process.env['SCALE_NODE_OPTIONS']?.split(' ') ?? []
  const { socket, app, address, close } = await startLargeSwarm({ services, execArgv })
  const controller = new AbortController()
  const { signal } = controller
  try {
    const client = createClient(contract, await openWebSocketTransport(token, signal, address))
    const startedAt = performance.now()
    const { id } = await client.connections.openDemo({ nodes, services })
    const list = async (): Promise<void> => {
      const response = await fetch(new URL(`/api/swarm/services?connection=${id}`, address), {
        headers: { authorization: `Bearer ${token}` },
      })
      if (!response.ok) throw new Error(await response.text())
      const { count } = z.object({ count: z.number() }).parse(await response.json())
      if (count !== services) throw new Error(`${count} services were listed, not ${services}`)
    }
    await list()
    const firstList = performance.now() - startedAt
    await simulateViewer(client, id, signal)
    const firstSync = performance.now() - startedAt
    await pause(SETTLE_MS)
    const before = await getResourceUsage(app)
    await pause(MEASURE_MS)
    const after = await getResourceUsage(app)
    const repeatedList = await measureMedianMs(rounds, list)
    const replicated = (await client.services.list({ connectionId: id })).filter(
      ({ mode, data }) => mode.kind === 'replicated' && data.localVolumes.length === 0,
    )
    const measureAction = (create: (service: string) => ActionInput) =>
      measureMedianMs(rounds, () =>
        client.actions.run({ connectionId: id, action: action.parse(create(replicated.pop()!.name)) }),
      )
    return {
      firstSync,
      firstList,
      repeatedList,
      dockerList: await measureMedianMs(rounds, () =>
        run('docker', ['-H', `unix://${socket}`, 'service', 'ls', '--quiet'], { maxBuffer: 64 * 2 ** 20 }),
      ).catch(() => null),
      restart: await measureAction((service) => ({ kind: 'service.restart', service })),
      edit: await measureAction((service) => ({
        kind: 'service.edit',
        service,
        changes: [{ field: 'env', name: 'BENCH', to: '1' }],
      })),
      idleCpu: (100 * (after.cpu - before.cpu)) / MEASURE_MS,
      memoryBytes: after.memoryBytes,
    }
  } finally {
    controller.abort()
    await close()
  }
}

async function measureMedianMs(rounds: number, request: () => Promise<unknown>): Promise<number> {
  const samples: number[] = []
  for (let round = 0; round < rounds; round++) {
    const start = performance.now()
    await request()
    samples.push(performance.now() - start)
  }
  return computeStats(samples).median
}

function formatReport(results: ReadonlyMap<number, Measurement>, rounds: number): string {
  const all = [...results.values()]
  const [small, large] = [all[0]!, all.at(-1)!]
  const row = (
    name: string,
    getValue: (each: Measurement) => number | null,
    format: (value: number) => string,
  ) => {
    const [smallValue, largeValue] = [getValue(small), getValue(large)]
    const ratio =
      smallValue === null || largeValue === null || smallValue === 0
        ? ''
        : `${(largeValue / smallValue).toFixed(1)} ×`
    return [name, ...all.map((each) => (getValue(each) === null ? '' : format(getValue(each)!))), ratio]
  }
  const seconds = (value: number): string => `${(value / 1000).toFixed(2)} s`
  const rows = [
    row('from connect to full sync', (each) => each.firstSync, seconds),
    row('from connect to first REST list', (each) => each.firstList, seconds),
    row('repeated list', (each) => each.repeatedList, seconds),
    row('`docker service ls`', (each) => each.dockerList, seconds),
    row('a restart is accepted', (each) => each.restart, seconds),
    row('an edit is accepted', (each) => each.edit, seconds),
    row(
      'idle CPU with a viewer (of one core)',
      (each) => each.idleCpu,
      (value) => `${value.toFixed(1)}%`,
    ),
    row(
      'memory',
      (each) => each.memoryBytes,
      (value) => `${Math.round(value / 2 ** 20)} MiB`,
    ),
  ]
  const comparison =
    large.dockerList === null
      ? ''
      : `\nAt ${[...results.keys()].at(-1)} services, \`docker service ls\` takes ${(large.dockerList / large.repeatedList).toFixed(1)} times as long as the same list from Swarmdeck.\n`
  return `# A large swarm

${formatTable(['', ...[...results.keys()].map((services) => `${services} services`), 'ratio'], rows)}
${comparison}
The demo engine has one node per ${SERVICES_PER_NODE} services and runs in a separate process. Repeated lists and actions show the median of ${rounds} requests. After the first list, a viewer makes the same requests as the overview page, including metrics. Idle CPU is measured after ${SETTLE_MS / 1000} s, for ${MEASURE_MS / 1000} s.

${describeMachine(large.dockerList === null ? '' : `, ${execFileSync('docker', ['--version'], { encoding: 'utf8' }).trim()}`)}
`
}
