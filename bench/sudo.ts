// Measures what a sudo login costs a manager, and how long plans and deploys take over the slow link.
//   BENCH_BASELINE   the path of another checkout, which is measured at the same time on a second host
//   BENCH_SUDO_ONLY  one of memory, journal and speed
// With either, the run does not overwrite results/sudo.md.
import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { freshLab, type FreshLab } from '../e2e/lab/freshLab.ts'
import { installMissing } from '../scripts/lab/debianPackages.ts'
import { makeBase } from '../scripts/lab/labControl.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { computeStats, formatTable } from './helpers/stats.ts'
import { connectManager, createSwarm, type SudoManager } from './helpers/sudoManager.ts'

const { BENCH_BASELINE: before, BENCH_SUDO_ONLY: only } = process.env
const checkouts = [...(before === undefined ? [] : [resolve(before)]), join(import.meta.dirname, '..')]
const IDLE_MS = 120_000
const WORKLOAD_MS = 240_000
const CUTS_PER_HOUR = 4
const SERVICE_COUNT = 10
const rows: string[][] = []

function report(name: string, values: readonly number[]): void {
  rows.push([name, ...values.map((value) => value.toFixed(0))])
  console.log(rows.at(-1)?.join(' · '))
}

export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  const parts = {
    memory: (lab: FreshLab) => withManagers(lab, 'admin', measureMemory),
    journal: (lab: FreshLab) => withManagers(lab, 'admin', measureJournal),
    speed: (lab: FreshLab) => measureSpeed(lab, rounds),
  }
  if (only !== undefined && !Object.hasOwn(parts, only))
    throw new Error(`BENCH_SUDO_ONLY must be one of ${Object.keys(parts).join(', ')}.`)
  const missing = await installMissing({ 'build-essential': ['gcc'] })
  if (missing !== null) throw new Error(`The slow link needs a C compiler (${missing}).`)
  await makeBase('server')
  for (const [name, measure] of Object.entries(parts)) {
    if (name !== (only ?? name)) continue
    // Lost sessions would distort the next part, so each part gets new hosts.
    const lab = await freshLab({ hosts: checkouts.length, system: 'server' })
    try {
      await Promise.all(checkouts.map((_, index) => createSwarm(lab, `node${index + 1}`)))
      await measure(lab)
    } finally {
      await lab.down()
    }
  }
  console.log(formatReport(rounds))
  if (only === undefined && before === undefined)
    writeFileSync(join(import.meta.dirname, 'results', 'sudo.md'), formatReport(rounds))
}

async function withManagers(
  lab: FreshLab,
  user: 'admin' | 'root',
  work: (managers: SudoManager[]) => Promise<void>,
): Promise<void> {
  const managers: SudoManager[] = []
  try {
    for (const [index, checkout] of checkouts.entries())
      managers.push(await connectManager(lab, `node${index + 1}`, checkout, user))
    await work(managers)
  } finally {
    await Promise.all(managers.map((each) => each.close()))
  }
}

async function readIdleMemory(managers: SudoManager[]): Promise<number[]> {
  await pause(IDLE_MS)
  return Promise.all(managers.map((each) => each.readMegabytes()))
}

async function measureMemory(managers: SudoManager[]): Promise<void> {
  report('Idle, MB', await readIdleMemory(managers))
  for (let loss = 0; loss < 3; loss += 1) await Promise.all(managers.map((each) => each.loseSession()))
  report('Two minutes after three lost sessions, MB', await readIdleMemory(managers))
}

async function measureJournal(managers: SudoManager[]): Promise<void> {
  const measure = async (manager: SudoManager): Promise<number> => {
    await pause(10_000)
    const atStart = await manager.countJournalLines()
    await manager.runWorkload(WORKLOAD_MS)
    const atCut = await manager.countJournalLines()
    await manager.loseSession()
    await pause(30_000)
    const cutLines = (await manager.countJournalLines()) - atCut
    console.log(`${atCut - atStart} lines for the workload, ${cutLines} for a lost session`)
    return ((atCut - atStart) * 3_600_000) / WORKLOAD_MS + cutLines * CUTS_PER_HOUR
  }
  report('sudo’s journal lines an hour', await Promise.all(managers.map(measure)))
}

async function measureSpeed(lab: FreshLab, rounds: number): Promise<void> {
  await lab.lab('link', 'on')
  for (const user of ['root', 'admin'] as const)
    await withManagers(lab, user, async (managers) => {
      for (const each of managers) await each.deploy(SERVICE_COUNT)
      await timeDeploys(managers, user === 'root' ? 'as root' : 'with sudo', rounds)
      if (user === 'root') return
      report('Slow link: idle, MB', await readIdleMemory(managers))
      await timeDeploys(managers, 'with sudo, first after idling', 1)
    })
}

async function timeDeploys(managers: SudoManager[], label: string, rounds: number): Promise<void> {
  const samples = managers.map((): Array<[number, number]> => [])
  for (let round = 0; round < rounds; round += 1)
    for (const [index, each] of managers.entries()) samples[index]?.push(await each.deploy(SERVICE_COUNT))
  for (const [step, name] of [
    [0, 'plan'],
    [1, 'deploy'],
  ] as const) {
    const medians = samples.map((each) => computeStats(each.map((times) => times[step])).median)
    report(`Slow link: ${name} ${label}, ms`, medians)
  }
}

function formatReport(rounds: number): string {
  return `# A sudo login on a manager

${formatTable(['', ...(before === undefined ? [] : ['baseline']), 'Swarmdeck'], rows)}

\`npm run bench -- sudo\`. A one-node swarm on a \`server\` lab host, and no open window.

- Memory is the private memory of all processes in the login's SSH sessions, including sshd, after two idle minutes.
- The journal is scaled to an hour: 15 times a four-minute sample with a crash loop, four jobs and a backup, plus four times one lost session. Each command in a backup's helper container needs a new sudo process.
- The slow link has a 100 ms round trip. A deploy changes ${SERVICE_COUNT} services without replicas. Times are medians of ${rounds} alternating rounds, but one sample after idling. From 80 ms, the processes stay open, because starting them again delays a plan by half a second.

${describeMachine('')}
`
}
