// Measures logs on real Docker. History: Swarmdeck and the Docker CLI on the node each read 200,000 lines.
// Live: frame times of an open page that receives 10,000 lines per second.
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { Page } from '@playwright/test'
import { freshFolders, startBrowserHost, type BrowserHost } from '../e2e/fixtures/host.ts'
import { findLab as labAt, type Lab } from '../e2e/fixtures/lab.ts'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { openWebSocketWire } from '../src/renderer/api/webSocketWire.ts'
import { contract, type Client } from '../src/shared/contract/index.ts'
import { createClient } from '../src/shared/rpc/client.ts'
import { figuresOf, table, type Figures } from './parts/figures.ts'
import { findLab } from './parts/findLab.ts'
import { machine } from './parts/largeSwarm.ts'
import { openPage, recordTasks } from './parts/page.ts'

const pastLines = 200_000
const linesPerSecond = 10_000
const liveSeconds = 20
const image = 'registry.lab:5000/chatty:1.0'
const text = '2026-01-31T10:00:00Z INFO request %d served GET /api/orders/%d status=200 duration=%dms'

/** The page's frames while lines arrive. Times are in milliseconds. */
interface Frames {
  readonly count: number
  readonly longest: number
  readonly over50: number
  readonly lines: number
}

interface Live extends Frames {
  /** CPU time, not wall time. */
  readonly longestTask: number
}

/** @param rounds reads of the history per method (default 5) */
export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  await ensureBuilt()
  const inUse = await findLab(1)
  const lab = labAt({ SWARMDECK_LAB: inUse.folder, SWARMDECK_LAB_NET: inUse.net })
  if ('missing' in lab) throw new Error(lab.missing)
  const folders = freshFolders()
  const services = ['bench-past', 'bench-live']
  let host: BrowserHost | null = null
  let page: Page | null = null
  try {
    await write(lab, 'bench-past', `for(i=1;i<=${pastLines};i++) printf "${text}\\n",i,i*7%1000,i%90`)
    host = await startBrowserHost(folders)
    const client = createClient(
      contract,
      await openWebSocketWire(host.token, new AbortController().signal, host.origin),
    )
    const { id } = await client.connections.add({ name: 'lab', readOnly: false, endpoint: lab.ssh() })
    const past = await measurePast(lab, client, id, rounds)
    const memory = peakMemory(host)
    page = await openPage(host)
    const [read, live] = await measurePage(page, lab, id)
    const said = report({ past, memory, read, live, rounds, engine: await engineOf(lab) })
    console.log(said)
    const folder = join(import.meta.dirname, 'results')
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'logs.md'), said)
  } finally {
    await page?.context().browser()?.close()
    await host?.stop()
    folders.remove()
    await lab.exec('node1', 'docker', 'service', 'rm', ...services).catch(() => '')
    await giveWay(lab, 0).catch(() => '')
    inUse.down()
  }
}

/** Creates a service that logs the output of an awk program and then keeps running. */
async function write(lab: Lab, name: string, program: string): Promise<void> {
  const words = ['service', 'create', '--quiet', '--detach', '--no-resolve-image', '--name', name, image]
  const awk = `BEGIN{${program}; fflush(); system("sleep 1000000")}`
  await lab.exec('node1', 'docker', ...words, '/bin/busybox', 'awk', awk)
}

/**
 * Sets the node's priority, since a real node would not compete for our CPUs. Linux divides CPU time among
 * sessions (autogroups) first. This command's own session is skipped, because it is also the benchmark's.
 */
const giveWay = (lab: Lab, nice: number): Promise<string> =>
  lab.exec(
    'node1',
    'sh',
    '-c',
    `ours=$(cat /proc/self/autogroup); for each in /proc/[0-9]*/autogroup; do [ "$(cat $each)" = "$ours" ] || echo ${nice} >$each; done 2>/dev/null; true`,
  )

async function measurePast(
  lab: Lab,
  client: Client,
  connectionId: string,
  rounds: number,
): Promise<ReadonlyMap<string, Figures>> {
  const count = async (command: string): Promise<number> =>
    Number(await lab.exec('node1', 'sh', '-c', `${command} 2>&1 | wc -l`))
  while ((await count('docker service logs bench-past')) < pastLines) await pause(1000)
  const services = await client.services.list({ connectionId })
  const target = {
    kind: 'service' as const,
    id: services.find(({ name }) => name === 'bench-past')?.id ?? '',
  }
  const ways = new Map<string, () => Promise<number>>([
    [
      'Swarmdeck',
      async () => {
        let lines = 0
        for await (const item of client.logs.read({ connectionId, target, tail: 'all' }))
          if (item.kind === 'lines') lines += item.lines.length
        return lines
      },
    ],
    ['`docker service logs` on the node', () => count('docker service logs bench-past')],
  ])
  const samples = new Map([...ways.keys()].map((name): [string, number[]] => [name, []]))
  // The first round warms caches and compilers and is not counted.
  for (let round = 0; round <= rounds; round++) {
    for (const [name, read] of ways) {
      const start = performance.now()
      const lines = await read()
      const took = performance.now() - start
      if (lines !== pastLines) throw new Error(`${name} read ${lines} lines, not ${pastLines}`)
      if (round > 0) samples.get(name)?.push(took)
    }
  }
  return new Map([...samples].map(([name, each]) => [name, figuresOf(each)]))
}

/** Returns the milliseconds until the whole history is rendered, and the frame times while new lines arrive. */
async function measurePage(page: Page, lab: Lab, id: string): Promise<readonly [number, Live]> {
  const visit = (service: string): Promise<void> =>
    page.evaluate((hash) => void (location.hash = hash), `/c/${id}/services/${service}/logs`)
  const lines = page.getByRole('region', { name: 'Log lines' })
  const choose = async (now: string, next: string): Promise<void> => {
    await page.getByRole('button', { name: now }).click()
    await page.getByRole('dialog').getByRole('button', { name: next }).click()
  }
  await visit('bench-past')
  await lines.getByText(`request ${pastLines} `).waitFor()
  await choose('Last 500 lines', 'Last 5,000 lines')
  await lines.getByText(`request ${pastLines} `).waitFor()
  const start = performance.now()
  await choose('Last 5,000 lines', 'Everything')
  const counted = page.getByText(pastLines.toLocaleString('en'), { exact: true })
  await counted.first().waitFor({ timeout: 120_000 })
  await lines.getByText(`request ${pastLines} `).waitFor()
  const read = performance.now() - start

  // Keeps the rate per second constant, however long printing takes.
  const step = linesPerSecond / 20
  const rest = `while(systime()<=now)system("usleep 5000"); now=systime()`
  const each = `if(i%${step}==0){fflush(); system("usleep 30000")} if(i%${linesPerSecond}==0){${rest}}`
  const printed = `now=systime(); for(i=1;i<=${linesPerSecond * (liveSeconds + 30)};i++){printf "${text}\\n",i,i*7%1000,i%90; ${each}}`
  await write(lab, 'bench-live', printed)
  await giveWay(lab, 19)
  await visit('bench-live')
  await lines.getByText('request ').first().waitFor()
  await pause(5000)
  const { result, tasks } = await recordTasks(page, () => page.evaluate(watchFrames, liveSeconds * 1000))
  return [read, { ...result, longestTask: Math.max(...tasks) }]
}

/** Runs in the page. */
async function watchFrames(duration: number): Promise<Frames> {
  const shown = (): number => {
    const texts = [...document.querySelectorAll('[data-log-lines] [data-cell]')].map(
      (each) => each.textContent ?? '',
    )
    return Math.max(...texts.map((each) => Number(/request (\d+) /.exec(each)?.[1] ?? 0)))
  }
  const first = shown()
  const times: number[] = []
  const start = performance.now()
  await new Promise<void>((resolve) => {
    let last = start
    const frame = (): void => {
      const now = performance.now()
      times.push(now - last)
      last = now
      if (now - start < duration) requestAnimationFrame(frame)
      else resolve()
    }
    requestAnimationFrame(frame)
  })
  return {
    count: times.length,
    longest: Math.max(...times),
    over50: times.filter((each) => each > 50).length,
    lines: shown() - first,
  }
}

/** In bytes. */
function peakMemory({ pid }: BrowserHost): number {
  const [, size = '0'] = /VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? []
  return Number(size) * 1024
}

const engineOf = async (lab: Lab): Promise<string> =>
  (await lab.exec('node1', 'docker', 'version', '--format', '{{.Server.Version}}')).trim()

function report(facts: {
  past: ReadonlyMap<string, Figures>
  memory: number
  read: number
  live: Live
  rounds: number
  engine: string
}): string {
  const { past, memory, read, live, rounds, engine } = facts
  const seconds = (value: number): string => `${(value / 1000).toFixed(2)} s`
  const [app] = past.values()
  const rows = [...past].map(([name, { median, p95 }]) => [
    name,
    seconds(median),
    seconds(p95),
    `${(median / (app?.median ?? median)).toFixed(1)} ×`,
  ])
  return `# Logs

## ${pastLines.toLocaleString('en')} existing lines from one task

${table(['method', 'median', 'p95', 'ratio'], rows)}

Time until the open page has rendered all lines: ${seconds(read)}. Peak memory of Swarmdeck: ${Math.round(memory / 2 ** 20)} MiB.

## ${linesPerSecond.toLocaleString('en')} new lines per second in the open page

${table(
  [`in ${liveSeconds} s`, ''],
  [
    ['lines received', live.lines.toLocaleString('en')],
    ['frames', String(live.count)],
    ['longest frame', `${live.longest.toFixed(0)} ms`],
    ['frames over 50 ms', String(live.over50)],
    ['longest page task (CPU time)', `${live.longestTask.toFixed(0)} ms`],
  ],
)}

\`npm run bench -- logs\`: ${rounds} reads per method, alternating in one run. Swarmdeck reads over SSH and delivers to a WebSocket client; \`docker service logs\` runs on the node itself. While new lines arrive, the node runs at the lowest priority, on the same CPUs as Swarmdeck and the browser.

${machine(`, Engine ${engine}, ${execFileSync('docker', ['--version'], { encoding: 'utf8' }).trim()}`)}
`
}
