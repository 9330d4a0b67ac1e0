// Measures typing in a 1 MB stack file: the latency of each key, the page's main-thread tasks, and how long
// validating the file blocks the main process.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { Page } from '@playwright/test'
import { z } from 'zod'
import { createTempFolders, startBrowserHost } from '../e2e/fixtures/browserHost.ts'
import { ensureBuilt } from '../scripts/ensureBuilt.ts'
import { openWebSocketTransport } from '#api/webSocketTransport.ts'
import { contract, type Client } from '#shared/contract/index.ts'
import { createClient } from '#shared/rpc/client.ts'
import { computeStats, formatTable, type Stats } from './helpers/stats.ts'
import { describeMachine } from './helpers/largeSwarm.ts'
import { openPage, recordTasks } from './helpers/pageTracing.ts'

const FILE_SIZES_BYTES = [10_000, 990_000]
const KEY_INTERVAL_MS = 120

interface TypingResult {
  /** Milliseconds from a key press to the next frame. */
  readonly keys: Stats
  readonly longestTask: number
  /** The longest time that the main process took to respond to a small request during typing, in milliseconds. */
  readonly slowestResponse: number
}

/** @param rounds the number of typing bursts per file, each with 20 key presses */
export async function bench({ rounds = 3 }: { rounds?: number }): Promise<void> {
  await ensureBuilt()
  const folders = createTempFolders()
  const host = await startBrowserHost(folders)
  const page = await openPage(host)
  try {
    const client = createClient(
      contract,
      await openWebSocketTransport(host.token, new AbortController().signal, host.origin),
    )
    const { id } = await client.connections.openDemo({})
    const results = new Map<number, TypingResult>()
    for (const size of FILE_SIZES_BYTES)
      results.set(size, await typeInto(page, client, id, size, rounds * 20))
    const text = formatReport(results, rounds)
    console.log(text)
    const folder = join(import.meta.dirname, 'results')
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, 'typing.md'), text)
  } finally {
    await page.context().browser()?.close()
    await host.stop()
    folders.remove()
  }
}

async function typeInto(
  page: Page,
  client: Client,
  id: string,
  size: number,
  keys: number,
): Promise<TypingResult> {
  await page.evaluate((hash) => void (location.hash = hash), `/c/${id}/deploy`)
  await page
    .locator('input[type=file]')
    .first()
    .setInputFiles({
      name: 'compose.yml',
      mimeType: 'text/plain',
      buffer: Buffer.from(generateCompose(size)),
    })
  const code = page.getByRole('textbox', { name: 'compose.yml' })
  await code.getByText('web-3:').click()
  await page.keyboard.press('End')
  // Let the initial validation finish.
  await pause(5000)
  await page.evaluate(watchKeys)
  const typing = new AbortController()
  const slowestResponse = measureSlowestResponse(client, typing.signal)
  const { tasks } = await recordTasks(page, async () => {
    for (let key = 0; key < keys; key++) {
      // Pause for 4 s every 20 keys, so that the page and the main process validate the whole file.
      await pause(key % 20 === 19 ? 4000 : KEY_INTERVAL_MS)
      await page.keyboard.press(key % 20 === 0 ? 'Enter' : 'x')
    }
    await pause(4000)
  })
  typing.abort()
  const samples = z.array(z.number()).parse(await page.evaluate('keyTimes'))
  await page.getByRole('button', { name: 'Draft' }).click()
  await page.getByRole('menuitem', { name: 'Discard and start over' }).click()
  return {
    keys: computeStats(samples),
    longestTask: Math.max(...tasks),
    slowestResponse: await slowestResponse,
  }
}

/** Runs in the browser. Records the time from each key press to the next paint in `window.keyTimes`. */
function watchKeys(): void {
  const times: number[] = []
  Reflect.set(window, 'keyTimes', times)
  const recordKey = ({ timeStamp }: KeyboardEvent): void => {
    requestAnimationFrame(() => {
      // Runs after the frame is painted.
      setTimeout(() => times.push(performance.now() - timeStamp))
    })
  }
  document.addEventListener('keydown', recordKey, { capture: true })
}

async function measureSlowestResponse(client: Client, signal: AbortSignal): Promise<number> {
  let longest = 0
  while (!signal.aborted) {
    const start = performance.now()
    await client.connections.list()
    longest = Math.max(longest, performance.now() - start)
    await pause(20)
  }
  return longest
}

function generateCompose(size: number): string {
  const services: string[] = []
  for (let index = 1, length = 0; length < size - 100; index++) {
    const service = `  web-${index}:
    image: registry.example/shop/web:1.${index}
    environment:
      DATABASE_URL: postgres://db-${index % 50}/shop
      LOG_LEVEL: info
    networks: [back]
    deploy:
      replicas: 2
      resources:
        limits: { cpus: '0.5', memory: 256M }
`
    services.push(service)
    length += service.length
  }
  return `services:\n${services.join('')}networks:\n  back: {}\n`
}

function formatReport(results: ReadonlyMap<number, TypingResult>, rounds: number): string {
  const all = [...results.values()]
  const row = (name: string, getValue: (each: TypingResult) => number): string[] => [
    name,
    ...all.map((each) => `${getValue(each).toFixed(0)} ms`),
  ]
  const rows = [
    row('key press to frame, median', ({ keys }) => keys.median),
    row('p95', ({ keys }) => keys.p95),
    row('longest page task (CPU time)', ({ longestTask }) => longestTask),
    row('slowest response from the main process', ({ slowestResponse }) => slowestResponse),
  ]
  return `# Typing in a stack file

${formatTable(['', ...[...results.keys()].map((size) => `${size / 1000} kB`)], rows)}

\`npm run bench -- typing\`: ${rounds * 20} keys per file, one every ${KEY_INTERVAL_MS} ms, with a 4 s pause after every 20 keys, during which the file is validated.

${describeMachine()}
`
}
