// Measures the CPU time to start and to open Backups, with a new data folder and with a year's data.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openWebSocketTransport } from '#api/webSocketTransport.ts'
import { contract } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import { token } from '#testing/server/webHostFixture.ts'
import {
  checkouts,
  describeCheckout,
  getResourceUsage,
  startMeasuredApp,
  stopProcess,
} from './helpers/appProcess.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { startSavedDemo, waitForSync } from './helpers/savedDemo.ts'
import { computeStats, formatTable } from './helpers/stats.ts'
import { addYearOfData, YEAR } from './helpers/yearOfData.ts'

const STEPS = [
  'start, until it listens',
  'start, until the cluster has loaded',
  'open Backups',
  'open Backups again',
]

interface Installation {
  readonly checkout: string
  readonly home: string
  connectionId?: string
  backupCount: number
  /** For each round, the CPU time of each of `STEPS` in milliseconds. */
  readonly samples: number[][]
}

export async function bench({ rounds = 5 }: { rounds?: number }): Promise<void> {
  const { engine, socket } = await startSavedDemo(5, 100)
  const folder = mkdtempSync(join(tmpdir(), 'swarmdeck-year-'))
  try {
    const install = async (checkout: string): Promise<Installation> => {
      const installation = { checkout, home: mkdtempSync(join(folder, 'home-')), backupCount: 0, samples: [] }
      await measure(installation, socket)
      return installation
    }
    const pairs: Array<[Installation, Installation]> = []
    for (const checkout of checkouts) {
      const old = await install(checkout)
      addYearOfData(old.home)
      pairs.push([await install(checkout), { ...old, backupCount: YEAR.backups }])
    }
    for (let round = 0; round < rounds; round++)
      for (const each of pairs.flat()) each.samples.push(await measure(each, socket))
    const text = formatReport(pairs, rounds)
    console.log(text)
    if (checkouts.length === 1) writeFileSync(join(import.meta.dirname, 'results', 'year.md'), text)
  } finally {
    await stopProcess(engine)
    rmSync(folder, { recursive: true, force: true })
  }
}

async function measure(installation: Installation, socket: string): Promise<number[]> {
  const { app, address } = await startMeasuredApp(['', '', installation.home], [], installation.checkout)
  const controller = new AbortController()
  const readCpuMs = async (): Promise<number> => (await getResourceUsage(app)).cpu
  try {
    const listening = await readCpuMs()
    const client = createClient(contract, await openWebSocketTransport(token, controller.signal, address))
    const connectionId = (installation.connectionId ??= (
      await client.connections.add({ name: 'prod', readOnly: false, endpoint: { kind: 'local', socket } })
    ).id)
    await waitForSync(client, connectionId)
    const openBackups = async (): Promise<number> => {
      const before = await readCpuMs()
      const countListed = async (): Promise<number> => {
        let count = 0
        for await (const { data } of client.backups.read({ connectionId }))
          count = data.flatMap(({ copies }) => copies.filter((each) => !each.fileProblem)).length
        return count
      }
      const [listed] = await Promise.all([countListed(), client.backups.definitions({ connectionId })])
      if (listed !== installation.backupCount) throw new Error(`${listed} backups were listed`)
      return (await readCpuMs()) - before
    }
    return [listening, await readCpuMs(), await openBackups(), await openBackups()]
  } finally {
    controller.abort()
    await stopProcess(app)
  }
}

function formatReport(pairs: ReadonlyArray<[Installation, Installation]>, rounds: number): string {
  const rows = STEPS.flatMap((step, index) =>
    pairs.map((pair) => {
      const [fresh = 0, old = 0] = pair.map(
        ({ samples }) => computeStats(samples.map((each) => each[index]!)).median / 1000,
      )
      const times = [`${fresh.toFixed(2)} s`, `${old.toFixed(2)} s`, `${(old / fresh).toFixed(2)} ×`]
      return [step, describeCheckout(pair[0].checkout), ...times]
    }),
  )
  return `# A year's data

${formatTable(['CPU time', 'version', 'new folder', 'after a year', 'ratio'], rows)}

\`npm run bench -- year\`: the median of ${rounds} alternating runs of the browser host, with a demo engine of 100 services. A year is ${YEAR.auditEntries} audit entries, ${YEAR.events} events, and ${YEAR.backups} backups in a local folder.

${describeMachine()}
`
}
