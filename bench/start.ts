// Measures the time from launching the desktop app until it shows the demo's overview page. The baseline is
// an empty Electron window. Runs only on Linux.
// BENCH_BASELINE names another built checkout to compare with. Such a run does not overwrite results/start.md.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type DesktopSession, electronFlags, startDesktopSession } from '../e2e/electron/session.ts'
import { type Folders, createTempFolders, stop } from '../e2e/fixtures/browserHost.ts'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { paintTime } from './helpers/start/paintTime.ts'
import { computeStats, formatTable } from './helpers/stats.ts'
import { describeMachine } from './helpers/largeSwarm.ts'

/** The delay between the first paint and measuring memory, so that startup work can finish. */
const SETTLE_MS = 5000
/** The unit of the times in /proc/PID/stat. */
const CLOCK_TICK_MS = 10

interface Sample {
  readonly wallMs: number
  readonly cpuMs: number
  /** NaN if this user may not read the memory of sandboxed processes. */
  readonly memoryMiB: number
}

interface Program {
  readonly args: readonly string[]
  readonly first: Sample[]
  readonly later: Sample[]
}

/** @param rounds how many times the measurement is repeated, each time with a new data folder */
export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  await ensureBuilt()
  const session = await startDesktopSession()
  try {
    const scripts = session.makeReadable(join(import.meta.dirname, 'helpers', 'start'))
    const program = (...args: string[]): Program => ({
      args: ['-r', join(scripts, 'reportPaint.cjs'), ...args, ...electronFlags],
      first: [],
      later: [],
    })
    const empty = program(join(scripts, 'emptyWindow.cjs'))
    const swarmdeck = program(session.appDir, '--demo')
    const checkout = process.env['BENCH_BASELINE']
    const baseline = checkout === undefined ? null : program(session.makeReadable(checkout), '--demo')
    // A warm-up run loads Electron into the disk cache.
    await withProfile(session, (folders) => measureStart(session, swarmdeck, folders))
    for (let round = 0; round < rounds; round += 1) {
      for (const each of [empty, swarmdeck, baseline ?? []].flat()) {
        await withProfile(session, async (folders) => {
          each.first.push(await measureStart(session, each, folders))
          // The second start is not counted. Chromium writes a page's compiled code to its cache during the
          // second load, so the third start is the first to use that cache.
          await measureStart(session, each, folders)
          each.later.push(await measureStart(session, each, folders))
        })
      }
    }
    const text = formatReport(empty, swarmdeck, session.runtime.version)
    console.log(text)
    if (baseline !== null) {
      console.log(`${checkout}:\n\n${formatReport(empty, baseline, session.runtime.version)}`)
      return
    }
    const folder = join(import.meta.dirname, 'results')
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'start.md'), text)
  } finally {
    await session.close()
  }
}

async function withProfile(
  session: DesktopSession,
  run: (folders: Folders) => Promise<unknown>,
): Promise<void> {
  const folders = createTempFolders()
  try {
    session.giveToUser(dirname(folders.home))
    await run(folders)
  } finally {
    folders.remove()
  }
}

async function measureStart(session: DesktopSession, { args }: Program, folders: Folders): Promise<Sample> {
  const launchedAt = Date.now()
  const child = session.spawn(session.runtime.executable, [...args, '--data', folders.data], folders)
  try {
    const wallMs = (await paintTime(child)) - launchedAt
    const total = (read: (pid: string) => number): number =>
      processTree(String(child.pid)).reduce((sum, pid) => sum + read(pid), 0)
    const cpuMs = total(cpuMsOf)
    await sleep(SETTLE_MS)
    return { wallMs, cpuMs, memoryMiB: total(memoryMiBOf) }
  } finally {
    await stop(child, 30_000)
  }
}

/** Empty if the process has exited or the file is not readable. */
function readProc(pid: string, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8')
  } catch {
    return ''
  }
}

/** The fields of /proc/PID/stat that follow the program's name, starting with the state. */
const statOf = (pid: string): string[] => readProc(pid, 'stat').split(') ').at(-1)?.split(' ') ?? []

function processTree(root: string): string[] {
  const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name))
  const children = Map.groupBy(pids, (pid) => statOf(pid)[1])
  const withDescendants = (pid: string): string[] => [
    pid,
    ...(children.get(pid) ?? []).flatMap(withDescendants),
  ]
  return withDescendants(root)
}

/** Returns the user and system CPU time of a process, including the time of its exited child processes. */
const cpuMsOf = (pid: string): number =>
  statOf(pid)
    .slice(11, 15)
    .reduce((sum, ticks) => sum + Number(ticks) * CLOCK_TICK_MS, 0)

const memoryMiBOf = (pid: string): number =>
  Number(/^Pss:\s+(\d+) kB/m.exec(readProc(pid, 'smaps_rollup'))?.[1]) / 1024

function formatReport(empty: Program, swarmdeck: Program, electronVersion: string): string {
  const seconds = (ms: number): string => `${(ms / 1000).toFixed(2)} s`
  const mebibytes = (size: number): string => `${Math.round(size)} MiB`
  const row = (name: string, start: 'first' | 'later', metric: keyof Sample, format = seconds): string[] => {
    const samplesOf = (program: Program): number[] => program[start].map((sample) => sample[metric])
    const [baseline, measured] = [samplesOf(empty), samplesOf(swarmdeck)]
    if ([...baseline, ...measured].some(Number.isNaN)) return [name, 'needs root', 'needs root', '']
    const cell = (samples: number[]): string =>
      `${format(computeStats(samples).median)} (${format(Math.min(...samples))} to ${format(Math.max(...samples))})`
    const ratio = computeStats(measured).median / computeStats(baseline).median
    return [name, cell(baseline), cell(measured), ratio.toFixed(2)]
  }
  return `# Starting the desktop app

${formatTable(
  ['', 'empty Electron window', 'Swarmdeck', 'ratio'],
  [
    row('first start', 'first', 'wallMs'),
    row('later start', 'later', 'wallMs'),
    row('CPU time, first start', 'first', 'cpuMs'),
    row('CPU time, later start', 'later', 'cpuMs'),
    row('memory, first start', 'first', 'memoryMiB', mebibytes),
    row('memory, later start', 'later', 'memoryMiB', mebibytes),
  ],
)}

\`npm run bench -- start\`: median and range of ${empty.first.length} rounds that alternate between both programs, with the sandbox on and without a GPU. Times run from launch to the first paint of the empty window, and to the paint of the demo's overview with its health, nodes, tasks and events. CPU and memory gauges fill in afterward. A first start has a new data folder without caches; a later start is the third one on that folder, when all code caches are in use. CPU time and memory cover all processes. Memory is the proportional set size (PSS) ${SETTLE_MS / 1000} s after the paint.

${describeMachine(`, Electron ${electronVersion}`)}
`
}
