// Measures Swarmdeck with 1,000 and 10,000 services, against `docker service ls` on the same socket. The demo
// engine runs in a separate process, so that its work is not counted.
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { promisify } from 'node:util'
import { z } from 'zod'
import { token } from '../src/testing/server/webHostFixture.ts'
import { openWebSocketWire } from '../src/renderer/api/webSocketWire.ts'
import { contract } from '../src/shared/contract/index.ts'
import { createClient } from '../src/shared/rpc/client.ts'
import { figuresOf, table } from './parts/figures.ts'
import { machine, servicesPerNode, sizes, startLargeSwarm } from './parts/largeSwarm.ts'
import { lookOn } from './parts/lookOn.ts'
import { spentBy } from './parts/measured.ts'

/** The wait after the first sync, and the measured period, which spans two metrics polls of the largest swarm. */
const settleMs = 30_000
const watchMs = 125_000
const run = promisify(execFile)

interface Measured {
  /** Milliseconds since the request to connect. */
  readonly firstPicture: number
  readonly firstList: number
  readonly listAgain: number
  /** Null without a docker CLI. */
  readonly dockerList: number | null
  /** Percent of one core. */
  readonly idleCpu: number
  readonly memoryBytes: number
}

/** @param rounds repeated list requests (default 5) */
export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  const wanted = process.env['SCALE_SERVICES']
  const measured = new Map<number, Measured>()
  for (const services of wanted === undefined ? sizes : [Number(wanted)])
    measured.set(services, await measure(services, rounds))
  const text = report(measured, rounds)
  console.log(text)
  if (wanted !== undefined) return
  const folder = join(import.meta.dirname, 'results')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'scale.md'), text)
}

async function measure(services: number, rounds: number): Promise<Measured> {
  const nodes = services / servicesPerNode
  const execArgv = process.env['SCALE_NODE_OPTIONS']?.split(' ') ?? []
  const { socket, app, address, close } = await startLargeSwarm({ services, execArgv })
  const ending = new AbortController()
  const { signal } = ending
  try {
    const client = createClient(contract, await openWebSocketWire(token, signal, address))
    const began = performance.now()
    const { id } = await client.connections.openDemo({ nodes, services })
    const list = async (): Promise<void> => {
      const answer = await fetch(new URL(`/api/swarm/services?connection=${id}`, address), {
        headers: { authorization: `Bearer ${token}` },
      })
      if (!answer.ok) throw new Error(await answer.text())
      const { count } = z.object({ count: z.number() }).parse(await answer.json())
      if (count !== services) throw new Error(`${count} services were listed, not ${services}`)
    }
    await list()
    const firstList = performance.now() - began
    await lookOn(client, id, signal)
    const firstPicture = performance.now() - began
    await pause(settleMs)
    const before = await spentBy(app)
    await pause(watchMs)
    const after = await spentBy(app)
    const again = await timed(rounds, list)
    return {
      firstPicture,
      firstList,
      listAgain: again,
      dockerList: await timed(rounds, () =>
        run('docker', ['-H', `unix://${socket}`, 'service', 'ls', '--quiet'], { maxBuffer: 64 * 2 ** 20 }),
      ).catch(() => null),
      idleCpu: (100 * (after.cpu - before.cpu)) / watchMs,
      memoryBytes: after.memoryBytes,
    }
  } finally {
    ending.abort()
    await close()
  }
}

async function timed(rounds: number, ask: () => Promise<unknown>): Promise<number> {
  const samples: number[] = []
  for (let round = 0; round < rounds; round++) {
    const start = performance.now()
    await ask()
    samples.push(performance.now() - start)
  }
  return figuresOf(samples).median
}

function report(measured: ReadonlyMap<number, Measured>, rounds: number): string {
  const all = [...measured.values()]
  const [small, large] = [all[0]!, all.at(-1)!]
  const row = (name: string, of: (each: Measured) => number | null, say: (value: number) => string) => {
    const [one, other] = [of(small), of(large)]
    const ratio = one === null || other === null || one === 0 ? '' : `${(other / one).toFixed(1)} ×`
    return [name, ...all.map((each) => (of(each) === null ? '' : say(of(each)!))), ratio]
  }
  const seconds = (value: number): string => `${(value / 1000).toFixed(2)} s`
  const rows = [
    row('from connect to full sync', (each) => each.firstPicture, seconds),
    row('from connect to first REST list', (each) => each.firstList, seconds),
    row('repeated list', (each) => each.listAgain, seconds),
    row('`docker service ls`', (each) => each.dockerList, seconds),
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
  const beside =
    large.dockerList === null
      ? ''
      : `\nAt ${[...measured.keys()].at(-1)} services, \`docker service ls\` takes ${(large.dockerList / large.listAgain).toFixed(1)} times as long as the same list from Swarmdeck.\n`
  return `# A large swarm

${table(['', ...[...measured.keys()].map((services) => `${services} services`), 'ratio'], rows)}
${beside}
The demo engine has one node per ${servicesPerNode} services and runs in a separate process. Repeated lists show the median of ${rounds} requests. After the first list, a viewer makes the same requests as the overview page, including metrics. Idle CPU is measured after ${settleMs / 1000} s, for ${watchMs / 1000} s.

${machine(large.dockerList === null ? '' : `, ${execFileSync('docker', ['--version'], { encoding: 'utf8' }).trim()}`)}
`
}
