// Measures page response times in Chromium with 1,000 and 10,000 services. The demo engine and Swarmdeck run
// in separate processes.
// Set PAGES_SERVICES=N to measure only with N services, without saving the results.
// Set PAGES_PROFILES=FOLDER to save a CPU profile of each interaction.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { chromium } from '@playwright/test'
import { chromiumFlags, findChromium } from '../e2e/chromium.ts'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { token } from '#testing/server/webHostFixture.ts'
import { openWebSocketTransport } from '#api/webSocketTransport.ts'
import { contract } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import { formatTable } from './helpers/stats.ts'
import { describeMachine, SERVICES_PER_NODE, SERVICE_COUNTS, startLargeSwarm } from './helpers/largeSwarm.ts'
import { timePages, type StepTimes } from './helpers/pageTimes.ts'

const viewport = { width: 1440, height: 900 } as const

/** @param rounds how many times each interaction is timed */
export async function bench({ rounds = 7 }: { rounds?: number }): Promise<void> {
  const executablePath = findChromium()
  if (executablePath === null) throw new Error('Chromium was not found. Set CHROMIUM_PATH to its executable.')
  await ensureBuilt()
  const requestedSize = process.env['PAGES_SERVICES']
  const results = new Map<number, ReadonlyMap<string, StepTimes>>()
  const browser = await chromium.launch({ executablePath, args: chromiumFlags })
  const version = browser.version()
  try {
    for (const services of requestedSize === undefined ? SERVICE_COUNTS : [Number(requestedSize)]) {
      const page = await browser.newPage({ viewport, reducedMotion: 'reduce' })
      const pages = join(import.meta.dirname, '..', 'out', 'renderer')
      const swarm = await startLargeSwarm({ services, pages })
      const controller = new AbortController()
      try {
        const transport = await openWebSocketTransport(token, controller.signal, swarm.address)
        const client = createClient(contract, transport)
        const { id } = await client.connections.openDemo({ nodes: services / SERVICES_PER_NODE, services })
        await page.goto(`${swarm.address}#token=${token}`)
        const profiles = process.env['PAGES_PROFILES'] ?? null
        results.set(
          services,
          await timePages(page, { clusterUrl: `${swarm.address}#/c/${id}`, rounds, profileDir: profiles }),
        )
      } finally {
        controller.abort()
        await page.close()
        await swarm.close()
      }
    }
  } finally {
    await browser.close()
  }
  const text = formatReport(results, rounds, version)
  console.log(text)
  if (requestedSize !== undefined) return
  const folder = join(import.meta.dirname, 'results')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'pages.md'), text)
}

function formatReport(
  results: ReadonlyMap<number, ReadonlyMap<string, StepTimes>>,
  rounds: number,
  version: string,
): string {
  const all = [...results]
  const head = ['', ...all.flatMap(([services]) => [`${services} services`, 'p95', 'first'])]
  const rows = [...(all[0]?.[1].keys() ?? [])].map((step) => [
    step,
    ...all.flatMap(([, times]) => {
      const { median = NaN, p95 = NaN, first } = times.get(step) ?? {}
      return [
        `${median.toFixed(0)} ms`,
        `${p95.toFixed(0)} ms`,
        first === undefined ? '' : `${first.toFixed(0)} ms`,
      ]
    }),
  ])
  return `# Page response times in a large swarm

${formatTable(head, rows)}

Time from a click or key press to the frame that shows the result: median and 95th percentile of ${rounds} rounds. "First" is an earlier round in which nothing is cached or compiled yet. Scrolling rows show the time between frames at 1,000 and 4,000 pixels per second, alternating with a page of plain text. The demo engine (one node per ${SERVICES_PER_NODE} services, lowest priority), the browser host and Chromium without a GPU run on the same machine.

Command: \`npm run bench -- pages --rounds ${rounds}\`. ${describeMachine(`, Chromium ${version}`)}
`
}
