// Measures log performance on real Docker. First, Swarmdeck and the Docker CLI on the node each read 200,000
// existing lines. Then the benchmark records the frame times of a page that receives 10,000 lines per
// second.
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { Page } from '@playwright/test'
import { createTempFolders, startBrowserHost, type BrowserHost } from '../e2e/fixtures/browserHost.ts'
import { findLab as labAt, type Lab } from '../e2e/fixtures/lab.ts'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { openWebSocketTransport } from '#api/webSocketTransport.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import { computeStats, formatTable, type Stats } from './helpers/stats.ts'
import { findLab } from './helpers/findLab.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { openPage, recordTasks } from './helpers/pageTracing.ts'

const HISTORY_LINES = 200_000
const LINES_PER_SECOND = 10_000
const LIVE_SECONDS = 20
const image = 'registry.lab:5000/chatty:1.0'
const lineFormat = '2026-01-31T10:00:00Z INFO request %d served GET /api/orders/%d status=200 duration=%dms'

/** Frame statistics of the page while log lines arrive. Times are in milliseconds. */
interface FrameStats {
  readonly count: number
  readonly longest: number
  readonly over50: number
  readonly lines: number
}

interface LiveStats extends FrameStats {
  /** The CPU time (not the elapsed time) of the longest task on the page's main thread. */
  readonly longestTask: number
}

/** @param rounds how many times Swarmdeck and the Docker CLI each read the existing lines */
export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  await ensureBuilt()
  const benchLab = await findLab(1)
  const lab = labAt({ SWARMDECK_LAB: benchLab.folder, SWARMDECK_LAB_NET: benchLab.net })
  if ('missing' in lab) throw new Error(lab.missing)
  const folders = createTempFolders()
  const services = ['bench-past', 'bench-live']
  let host: BrowserHost | null = null
  let page: Page | null = null
  try {
    await createLoggingService(
      lab,
      'bench-past',
      `for(i=1;i<=${HISTORY_LINES};i++) printf "${lineFormat}\\n",i,i*7%1000,i%90`,
    )
    host = await startBrowserHost(folders)
    const client = createClient(
      contract,
      await openWebSocketTransport(host.token, new AbortController().signal, host.origin),
    )
    const { id } = await client.connections.add({ name: 'lab', readOnly: false, endpoint: lab.ssh() })
    const history = await measureHistory(lab, client, id, rounds)
    const memory = readPeakMemoryBytes(host)
    page = await openPage(host)
    const [read, live] = await measurePage(page, lab, id)
    const markdown = formatReport({
      history,
      memory,
      read,
      live,
      rounds,
      engine: await getEngineVersion(lab),
    })
    console.log(markdown)
    const folder = join(import.meta.dirname, 'results')
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'logs.md'), markdown)
  } finally {
    await page?.context().browser()?.close()
    await host?.stop()
    folders.remove()
    await lab.exec('node1', 'docker', 'service', 'rm', ...services).catch(() => '')
    await setNodePriority(lab, 0).catch(() => '')
    benchLab.down()
  }
}

/** Creates a service that logs the output of an awk program and then keeps running. */
async function createLoggingService(lab: Lab, name: string, program: string): Promise<void> {
  const args = ['service', 'create', '--quiet', '--detach', '--no-resolve-image', '--name', name, image]
  const awk = `BEGIN{${program}; fflush(); system("sleep 1000000")}`
  await lab.exec('node1', 'docker', ...args, '/bin/busybox', 'awk', awk)
}

/**
 * Sets the CPU priority (nice value) of the test node, which competes with the benchmark for this machine's
 * CPU. Linux schedules each session as one group (an autogroup), so the priority is set per group, skipping
 * the benchmark's own.
 */
const setNodePriority = (lab: Lab, nice: number): Promise<string> =>
  lab.exec(
    'node1',
    'sh',
    '-c',
    `ours=$(cat /proc/self/autogroup); for each in /proc/[0-9]*/autogroup; do [ "$(cat $each)" = "$ours" ] || echo ${nice} >$each; done 2>/dev/null; true`,
  )

async function measureHistory(
  lab: Lab,
  client: Client,
  connectionId: string,
  rounds: number,
): Promise<ReadonlyMap<string, Stats>> {
  const count = async (command: string): Promise<number> =>
    Number(await lab.exec('node1', 'sh', '-c', `${command} 2>&1 | wc -l`))
  while ((await count('docker service logs bench-past')) < HISTORY_LINES) await pause(1000)
  const services = await client.services.list({ connectionId })
  const target = {
    kind: 'service' as const,
    id: services.find(({ name }) => name === 'bench-past')?.id ?? '',
  }
  const methods = new Map<string, () => Promise<number>>([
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
  const samples = new Map([...methods.keys()].map((name): [string, number[]] => [name, []]))
  // The first round warms caches and compilers and is not counted.
  for (let round = 0; round <= rounds; round++) {
    for (const [name, read] of methods) {
      const start = performance.now()
      const lines = await read()
      const elapsedMs = performance.now() - start
      if (lines !== HISTORY_LINES) throw new Error(`${name} read ${lines} lines, not ${HISTORY_LINES}`)
      if (round > 0) samples.get(name)?.push(elapsedMs)
    }
  }
  return new Map([...samples].map(([name, each]) => [name, computeStats(each)]))
}

/** Returns the milliseconds until the whole history is rendered, and the frame times while new lines arrive. */
async function measurePage(page: Page, lab: Lab, id: string): Promise<readonly [number, LiveStats]> {
  const visit = (service: string): Promise<void> =>
    page.evaluate((hash) => void (location.hash = hash), `/c/${id}/services/${service}/logs`)
  const lines = page.getByRole('region', { name: 'Log lines' })
  const choose = async (now: string, next: string): Promise<void> => {
    await page.getByRole('button', { name: now }).click()
    await page.getByRole('dialog').getByRole('button', { name: next }).click()
  }
  await visit('bench-past')
  await lines.getByText(`request ${HISTORY_LINES} `).waitFor()
  await choose('Last 500 lines', 'Last 5,000 lines')
  await lines.getByText(`request ${HISTORY_LINES} `).waitFor()
  const start = performance.now()
  await choose('Last 5,000 lines', 'Everything')
  const lineCount = page.getByText(HISTORY_LINES.toLocaleString('en'), { exact: true })
  await lineCount.first().waitFor({ timeout: 120_000 })
  await lines.getByText(`request ${HISTORY_LINES} `).waitFor()
  const read = performance.now() - start

  // After every LINES_PER_SECOND lines, the awk program waits for the next second. This keeps the log rate
  // constant, regardless of how fast the lines are printed.
  const step = LINES_PER_SECOND / 20
  const waitForNextSecond = `while(systime()<=now)system("usleep 5000"); now=systime()`
  const each = `if(i%${step}==0){fflush(); system("usleep 30000")} if(i%${LINES_PER_SECOND}==0){${waitForNextSecond}}`
  const program = `now=systime(); for(i=1;i<=${LINES_PER_SECOND * (LIVE_SECONDS + 30)};i++){printf "${lineFormat}\\n",i,i*7%1000,i%90; ${each}}`
  await createLoggingService(lab, 'bench-live', program)
  await setNodePriority(lab, 19)
  await visit('bench-live')
  await lines.getByText('request ').first().waitFor()
  await pause(5000)
  const { result, tasks } = await recordTasks(page, () => page.evaluate(watchFrames, LIVE_SECONDS * 1000))
  return [read, { ...result, longestTask: Math.max(...tasks) }]
}

/** Runs in the browser. Records the time between frames for `duration` milliseconds. */
async function watchFrames(duration: number): Promise<FrameStats> {
  const lastShownLine = (): number => {
    const texts = [...document.querySelectorAll('[data-log-lines] [data-cell]')].map(
      (each) => each.textContent ?? '',
    )
    return Math.max(...texts.map((each) => Number(/request (\d+) /.exec(each)?.[1] ?? 0)))
  }
  const first = lastShownLine()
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
    lines: lastShownLine() - first,
  }
}

function readPeakMemoryBytes({ pid }: BrowserHost): number {
  const [, size = '0'] = /VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8')) ?? []
  return Number(size) * 1024
}

const getEngineVersion = async (lab: Lab): Promise<string> =>
  (await lab.exec('node1', 'docker', 'version', '--format', '{{.Server.Version}}')).trim()

function formatReport(results: {
  history: ReadonlyMap<string, Stats>
  memory: number
  read: number
  live: LiveStats
  rounds: number
  engine: string
}): string {
  const { history, memory, read, live, rounds, engine } = results
  const seconds = (value: number): string => `${(value / 1000).toFixed(2)} s`
  const [app] = history.values()
  const rows = [...history].map(([name, { median, p95 }]) => [
    name,
    seconds(median),
    seconds(p95),
    `${(median / (app?.median ?? median)).toFixed(1)} ×`,
  ])
  return `# Logs

## ${HISTORY_LINES.toLocaleString('en')} existing lines from one task

${formatTable(['method', 'median', 'p95', 'ratio'], rows)}

Time until the open page has rendered all lines: ${seconds(read)}. Peak memory of Swarmdeck: ${Math.round(memory / 2 ** 20)} MiB.

## ${LINES_PER_SECOND.toLocaleString('en')} new lines per second in the open page

${formatTable(
  [`in ${LIVE_SECONDS} s`, ''],
  [
    ['lines received', live.lines.toLocaleString('en')],
    ['frames', String(live.count)],
    ['longest frame', `${live.longest.toFixed(0)} ms`],
    ['frames over 50 ms', String(live.over50)],
    ['longest page task (CPU time)', `${live.longestTask.toFixed(0)} ms`],
  ],
)}

\`npm run bench -- logs\`: ${rounds} reads per method, alternating in one run. Swarmdeck reads over SSH and delivers to a WebSocket client; \`docker service logs\` runs on the node itself. While new lines arrive, the node runs at the lowest priority, on the same CPUs as Swarmdeck and the browser.

${describeMachine(`, Engine ${engine}, ${execFileSync('docker', ['--version'], { encoding: 'utf8' }).trim()}`)}
`
}
