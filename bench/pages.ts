// How soon the pages of a large swarm answer, in a real Chromium: 1,000 and 10,000 services of the demo engine in one run. Engine and
// application are processes of their own. PAGES_SERVICES=N measures one size and keeps no result; PAGES_PROFILES=FOLDER puts a CPU
// profile of each step there.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { chromium } from '@playwright/test'
import { chromiumFlags, findChromium } from '../e2e/chromium.ts'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { token } from '../src/testing/server/webHostFixture.ts'
import { openWebSocketWire } from '../src/renderer/api/webSocketWire.ts'
import { contract } from '../src/shared/contract/index.ts'
import { createClient } from '../src/shared/rpc/client.ts'
import { table } from './parts/figures.ts'
import { machine, servicesPerNode, sizes, startLargeSwarm } from './parts/largeSwarm.ts'
import { timePages, type StepTimes } from './parts/pageTimes.ts'

const viewport = { width: 1440, height: 900 } as const

/** @param rounds how often each step is taken (default 7) */
export async function bench({ rounds = 7 }: { rounds?: number }): Promise<void> {
  const executablePath = findChromium()
  if (executablePath === null) throw new Error('No Chromium was found. CHROMIUM_PATH names one.')
  await ensureBuilt()
  const wanted = process.env['PAGES_SERVICES']
  const measured = new Map<number, ReadonlyMap<string, StepTimes>>()
  const browser = await chromium.launch({ executablePath, args: chromiumFlags })
  const version = browser.version()
  try {
    for (const services of wanted === undefined ? sizes : [Number(wanted)]) {
      const page = await browser.newPage({ viewport, reducedMotion: 'reduce' })
      const pages = join(import.meta.dirname, '..', 'out', 'renderer')
      const swarm = await startLargeSwarm({ services, pages })
      const ending = new AbortController()
      try {
        const wire = await openWebSocketWire(token, ending.signal, swarm.address)
        const client = createClient(contract, wire)
        const { id } = await client.connections.openDemo({ nodes: services / servicesPerNode, services })
        await page.goto(`${swarm.address}#token=${token}`)
        const profiles = process.env['PAGES_PROFILES'] ?? null
        measured.set(
          services,
          await timePages(page, { cluster: `${swarm.address}#/c/${id}`, rounds, profiles }),
        )
      } finally {
        ending.abort()
        await page.close()
        await swarm.close()
      }
    }
  } finally {
    await browser.close()
  }
  const text = report(measured, rounds, version)
  console.log(text)
  if (wanted !== undefined) return
  const folder = join(import.meta.dirname, 'results')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'pages.md'), text)
}

function report(
  measured: ReadonlyMap<number, ReadonlyMap<string, StepTimes>>,
  rounds: number,
  version: string,
): string {
  const all = [...measured]
  const head = ['', ...all.flatMap(([services]) => [`${services} services`, 'p95', 'first'])]
  const rows = [...(all[0]?.[1].keys() ?? [])].map((step) => [
    step,
    ...all.flatMap(([, figures]) => {
      const { median = NaN, p95 = NaN, first } = figures.get(step) ?? {}
      return [
        `${median.toFixed(0)} ms`,
        `${p95.toFixed(0)} ms`,
        first === undefined ? '' : `${first.toFixed(0)} ms`,
      ]
    }),
  ])
  return `# The pages of a large swarm

${table(head, rows)}

From the click or key to the frame that shows what it asked for; ${rounds} rounds, their median and 95th percentile, and before them the first time, when nothing is worked out or compiled yet. While scrolling: from frame to frame, at 1,000 and 4,000 pixels a second, in turn with a page of plain text. The demo engine with a node for ${servicesPerNode} services (at the lowest priority), browser host and Chromium without a GPU on the same machine.

Command: \`npm run bench -- pages --rounds ${rounds}\`. ${machine(`, Chromium ${version}`)}
`
}
