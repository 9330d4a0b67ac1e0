// Measures the Sites page with 200 sites and 400 days: the queries, their payloads, and the page in Chromium.
import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { chromium } from '@playwright/test'
import Docker from 'dockerode'
import { chromiumFlags, findChromium } from '../e2e/chromium.ts'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { openDatabase } from '#core/store/database.ts'
import type { SiteInterval } from '../src/main/features/siteChecks/siteIntervals.ts'
import { createUptimeStore } from '../src/main/features/siteChecks/uptimeStore.ts'
import { loadAssets } from '../src/main/server/assets.ts'
import { contract } from '#shared/contract/index.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { testApp } from '#testing/appFixture.ts'
import { startTestHost, token } from '#testing/server/webHostFixture.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { startSavedDemo, waitForSync } from './helpers/savedDemo.ts'
import { computeStats, formatTable } from './helpers/stats.ts'

const SITES = Array.from({ length: 200 }, (_, index) => `site${String(index).padStart(3, '0')}.test`)
const FLAPPING_SITES = 10

/** A flapping site has 48 outages a day. Any other has five gaps a day, and an outage every ten days. */
function listDay(day: number, isFlapping: boolean): SiteInterval[] {
  const count = isFlapping ? 48 : 5
  return Array.from({ length: count }, (_, index) => {
    const since = day * DAY_MS + (index * DAY_MS) / count
    const until = since + DAY_MS / count - 300_000
    const outage = {
      since: until,
      until: until + 300_000,
      down: { cause: 'Responds with 502', stack: 'shop' },
    }
    return [{ since, until }, ...(isFlapping || (day % 10 === 0 && index === 0) ? [outage] : [])]
  }).flat()
}

function fillRecord(dataDir: string, swarmId: string): void {
  using database = openDatabase(dataDir)
  const insert = database.prepare('INSERT INTO site_days VALUES (?, ?, ?, ?, ?, ?)')
  const today = Math.floor(Date.now() / DAY_MS)
  database.exec('BEGIN')
  for (let day = today - 400; day <= today; day++)
    for (const [index, site] of SITES.entries()) {
      const all = listDay(day, index < FLAPPING_SITES)
      const sum = (isDown: boolean) =>
        all.reduce((total, each) => total + ('down' in each === isDown ? each.until - each.since : 0), 0)
      insert.run(day, swarmId, site, sum(false), sum(true), JSON.stringify(all))
    }
  database.exec('COMMIT; PRAGMA wal_checkpoint(TRUNCATE)')
}

export async function bench({ rounds = 7 }: { rounds?: number }): Promise<void> {
  const executablePath = findChromium()
  if (executablePath === null) throw new Error('Chromium was not found. Set CHROMIUM_PATH to its executable.')
  await ensureBuilt()
  const rows: string[][] = []
  const measure = async (label: string, run: () => unknown, prepare = async (): Promise<unknown> => null) => {
    const times: number[] = []
    let result: unknown
    for (let round = 0; round < rounds; round++) {
      await prepare()
      const startedAt = performance.now()
      result = await run()
      times.push(performance.now() - startedAt)
    }
    const payload = Array.isArray(result) ? `${Math.round(JSON.stringify(result).length / 1000)} kB` : ''
    rows.push([
      label,
      ...[computeStats(times).median, Math.max(...times)].map((ms) => `${Math.round(ms)} ms`),
      payload,
    ])
  }

  // This app sends no requests to the sites.
  const [app, { engine, socket }] = await Promise.all([testApp(), startSavedDemo(1, 1)])
  const host = await startTestHost(app.handlers, {
    assets: loadAssets(join(import.meta.dirname, '../out/renderer')),
  })
  const browser = await chromium.launch({ executablePath, args: chromiumFlags })
  try {
    const docker = new Docker({ socketPath: socket, host: undefined })
    for (let first = 0; first < SITES.length; first += 20)
      await docker.createService({
        Name: `web${first}`,
        Labels: {
          'swarmdeck.check': SITES.slice(first, first + 20)
            .map((site) => `https://${site}`)
            .join(' '),
        },
        TaskTemplate: { ContainerSpec: { Image: 'nginx' } },
      })
    const client = localClient(contract, app.handlers, app.context.caller)
    const { id: connectionId } = await client.connections.add({
      name: 'prod',
      endpoint: { kind: 'local', socket },
    })
    await waitForSync(client, connectionId)
    const { swarmId } = await client.cluster.info({ connectionId })
    const dataDir = join(app.home, 'data')
    fillRecord(dataDir, swarmId)

    await measure('Query the uptime of all sites', () => client.sites.uptime({ connectionId }))
    await measure('Query the outages of a steady site', () =>
      client.sites.outages({ connectionId, site: 'site010.test' }),
    )
    await measure('Query the outages of a flapping site', () =>
      client.sites.outages({ connectionId, site: 'site000.test' }),
    )
    await measure('Open and check the database', () => openDatabase(dataDir).close())
    using database = openDatabase(dataDir)
    const store = createUptimeStore(database)
    await measure('Record one check of every site', () => {
      for (const site of SITES) store.add(swarmId, site, { since: Date.now() - 60_000, until: Date.now() })
      store.save()
    })

    const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, reducedMotion: 'reduce' })
    await page.goto(`${host.address}#token=${token}`)
    const waitFor = (selector: string) => page.waitForFunction((css) => document.querySelector(css), selector)
    const loadOverview = async () => {
      await page.goto(`${host.address}#/c/${connectionId}/overview`)
      await page.reload()
      await page.getByRole('heading', { level: 1 }).first().waitFor()
      await page.waitForTimeout(2500)
    }
    const openPage = async () => {
      await page.locator('nav a[href$="/sites"]').dispatchEvent('click')
      await waitFor('svg[aria-label*="watched for"]')
    }
    await measure('Show the page with its bars', openPage, loadOverview)
    for (const [kind, site] of [
      ['steady', 'site010.test'],
      ['flapping', 'site000.test'],
    ])
      await measure(
        `Show the outages of a ${kind} site`,
        async () => {
          await page.locator(`tr:has(a[href="https://${site}"]) svg[aria-label*=days]`).dispatchEvent('click')
          await waitFor('[aria-label=Outages] tbody tr')
        },
        () => loadOverview().then(openPage),
      )

    const text = `# The Sites page

${formatTable(['Step', 'Median', 'Slowest', 'Payload'], rows)}

\`npm run bench -- sites\`: ${rounds} rounds with ${SITES.length} sites and 400 days, in a database of ${Math.round(statSync(join(dataDir, 'swarmdeck.db')).size / 1e6)} MB. ${FLAPPING_SITES} flapping sites have 48 outages a day. The others have five gaps a day, and an outage every ten days. The "Show" steps include their queries, and start with an empty cache in Chromium without a GPU.

${describeMachine(`, Chromium ${browser.version()}`)}
`
    console.log(text)
    writeFileSync(join(import.meta.dirname, 'results', 'sites.md'), text)
  } finally {
    await browser.close()
    await host.close()
    await app.close()
    engine.kill()
  }
}
