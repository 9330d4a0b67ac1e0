// Times interactions in Chromium, from the click or key press to the frame that shows the result.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { CDPSession, Page } from '@playwright/test'
import { computeStats, type Stats } from './stats.ts'

export interface PageTimesOptions {
  /** The base URL of the cluster's pages, such as http://127.0.0.1:4000/#/c/demo */
  readonly clusterUrl: string
  readonly rounds: number
  /** The folder for each step's CPU profile. Null disables profiling. */
  readonly profileDir: string | null
}

/**
 * The page content to watch: the text of all elements that match `selector`. If `attribute` is set, that
 * attribute is watched instead of the text.
 */
interface WatchedContent {
  readonly selector: string
  readonly attribute?: string
}

interface Step {
  readonly name: string
  readonly before?: (page: Page) => Promise<unknown>
  readonly act: (page: Page) => Promise<unknown>
  /** The step is done when this content changes. */
  readonly watched: WatchedContent
  readonly after?: (page: Page) => Promise<unknown>
}

const openFromSidebar = (page: Page, name: string) =>
  page
    .getByRole('navigation', { name: 'Cluster pages' })
    .getByRole('link', { name: new RegExp(`^${name}\\b`) })
    .click()
const rowCount: WatchedContent = { selector: '[role=grid]', attribute: 'aria-rowcount' }
const rows: WatchedContent = { selector: '[role=grid] [data-row]', attribute: 'data-row' }
const paletteResults: WatchedContent = { selector: '[role=dialog] [data-action]' }
const openServices = async (page: Page) => {
  await openFromSidebar(page, 'Services')
  await page.getByRole('grid', { name: 'Services' }).waitFor()
}
const openPalette = async (page: Page) => {
  await page.keyboard.press('Control+k')
  await page.getByRole('dialog').getByRole('textbox').waitFor()
}
const navigateAway = async (page: Page) => {
  await openFromSidebar(page, 'Secrets')
  await page.getByRole('heading', { level: 1, name: 'Secrets' }).waitFor()
}

const steps: readonly Step[] = [
  {
    name: 'open services',
    before: navigateAway,
    act: (page) => openFromSidebar(page, 'Services'),
    watched: rows,
  },
  {
    name: 'filter services',
    before: (page) => page.getByRole('textbox', { name: 'Filter' }).focus(),
    act: (page) => page.keyboard.press('q'),
    watched: rowCount,
    after: (page) => page.keyboard.press('Escape'),
  },
  {
    name: 'sort services',
    act: (page) => page.getByRole('columnheader', { name: 'Image' }).getByRole('button').click(),
    watched: rows,
  },
  {
    name: 'open the palette',
    act: (page) => page.keyboard.press('Control+k'),
    watched: paletteResults,
    after: (page) => page.keyboard.press('Escape'),
  },
  {
    name: 'search in the palette',
    before: openPalette,
    act: (page) => page.keyboard.press('q'),
    watched: paletteResults,
    after: (page) => page.keyboard.press('Escape'),
  },
  {
    name: 'find an action in the palette',
    before: async (page) => {
      await openPalette(page)
      await page.keyboard.type('scale')
    },
    act: (page) => page.keyboard.type(' w'),
    watched: paletteResults,
    after: (page) => page.keyboard.press('Escape'),
  },
  {
    name: 'open stacks',
    before: navigateAway,
    act: (page) => openFromSidebar(page, 'Stacks'),
    watched: rows,
  },
  { name: 'open nodes', before: navigateAway, act: (page) => openFromSidebar(page, 'Nodes'), watched: rows },
  {
    name: 'open the topology',
    before: async (page) => {
      await openFromSidebar(page, 'Overview')
      await page.getByRole('heading', { name: /^Nodes/ }).waitFor()
    },
    act: (page) => page.getByRole('link', { name: 'Topology' }).click(),
    watched: { selector: '[role=listbox][aria-label=Services]', attribute: 'aria-label' },
  },
  {
    name: 'open the overview',
    before: navigateAway,
    act: (page) => openFromSidebar(page, 'Overview'),
    watched: { selector: 'main h1' },
  },
]

export interface StepTimes extends Stats {
  /** The duration of the first run, which includes compiling the page's code and filling caches. */
  readonly first?: number
}

// Scroll speeds. At the slower speed, a user can just barely read the rows.
const FAST_SCROLL_PX_PER_SECOND = 4_000
const SLOW_SCROLL_PX_PER_SECOND = 1_000

/**
 * Returns the durations of each step by name. Also returns the frame times for scrolling the service list
 * and for scrolling a plain text page.
 */
export async function timePages(
  page: Page,
  options: PageTimesOptions,
): Promise<ReadonlyMap<string, StepTimes>> {
  const { clusterUrl, rounds, profileDir } = options
  const devtools = await page.context().newCDPSession(page)
  await page.goto(`${clusterUrl}/services`)
  await page.getByRole('grid', { name: 'Services' }).waitFor({ timeout: 120_000 })
  // Services appear before their tasks have loaded, and loading the tasks keeps the page busy.
  await page.getByText('Loading tasks').waitFor({ state: 'hidden', timeout: 120_000 })
  await page.waitForTimeout(5_000)
  const times = new Map<string, StepTimes>()
  for (const step of steps) {
    const samples: number[] = []
    for (let round = 0; round <= rounds; round += 1) {
      await step.before?.(page)
      await page.waitForTimeout(300)
      const isProfiled = profileDir !== null && round === rounds
      if (isProfiled) await startProfile(devtools)
      const elapsedMs = await measureStep(page, step)
      if (isProfiled) await saveProfile(devtools, profileDir, step.name)
      samples.push(elapsedMs)
      await step.after?.(page)
    }
    times.set(step.name, { ...computeStats(samples.slice(1)), first: samples[0]! })
  }
  await openServices(page)
  const baselinePage = await openPlainTextPage(page)
  const scrolls = [
    { name: 'frame, slow scrolling', of: page, speed: SLOW_SCROLL_PX_PER_SECOND, frames: [] as number[] },
    { name: 'frame, fast scrolling', of: page, speed: FAST_SCROLL_PX_PER_SECOND, frames: [] as number[] },
    {
      name: 'frame, fast scrolling of plain text',
      of: baselinePage,
      speed: FAST_SCROLL_PX_PER_SECOND,
      frames: [] as number[],
    },
  ]
  if (profileDir !== null) await startProfile(devtools)
  for (let round = 0; round < rounds; round += 1)
    for (const { of, speed, frames } of scrolls) frames.push(...(await measureScrollFrames(of, speed)))
  if (profileDir !== null) await saveProfile(devtools, profileDir, 'scrolling')
  await baselinePage.close()
  for (const { name, frames } of scrolls) times.set(name, computeStats(frames))
  return times
}

/** Opens a page of static text without scripts. It serves as the baseline for scrolling performance. */
async function openPlainTextPage(appPage: Page): Promise<Page> {
  const page = await appPage.context().browser()!.newPage({ viewport: appPage.viewportSize() })
  const lines = Array.from({ length: 1_000 }, (_, index) => `Running shop_web_${index} 3/3 `.repeat(5))
  await page.setContent(
    `<pre role="grid" style="height: 95vh; overflow: auto; line-height: 28px">${lines.join('\n')}</pre>`,
  )
  return page
}

async function measureStep(page: Page, { act, watched }: Step): Promise<number> {
  const measurement = await page.evaluateHandle(({ selector, attribute }) => {
    const readContent = (): string =>
      [...document.querySelectorAll(selector)]
        .map((each) => (attribute === undefined ? each.textContent : each.getAttribute(attribute)))
        .join()
    const initialContent = readContent()
    let startedAt: number | null = null
    for (const kind of ['click', 'keydown'] as const)
      addEventListener(kind, (event) => (startedAt = event.timeStamp), { capture: true, once: true })
    const done = new Promise<number>((resolve) => {
      const check = (): void => {
        const now = readContent()
        if (startedAt === null || now === '' || now === initialContent) {
          requestAnimationFrame(check)
          return
        }
        // A message posted now is delivered after the current frame is painted, so the time includes painting.
        const { port1, port2 } = new MessageChannel()
        port1.addEventListener('message', () => resolve(performance.now() - startedAt!))
        port1.start()
        port2.postMessage(null)
      }
      requestAnimationFrame(check)
    })
    return { done }
  }, watched)
  await act(page)
  return await measurement.evaluate(({ done }) => done)
}

/** Returns the milliseconds between frames while scrolling from the top for three seconds. */
async function measureScrollFrames(page: Page, speed: number): Promise<readonly number[]> {
  const devtools = await page.context().newCDPSession(page)
  await page.getByRole('grid').evaluate((grid) => {
    for (const each of [grid, grid.parentElement]) each?.scrollTo({ top: 0 })
  })
  await page.waitForTimeout(500)
  const frames = await page.evaluateHandle(() => {
    const times: number[] = []
    const recordFrame = (now: number): void => {
      times.push(now)
      next = requestAnimationFrame(recordFrame)
    }
    let next = requestAnimationFrame(recordFrame)
    return { times, end: () => cancelAnimationFrame(next) }
  })
  await devtools.send('Input.synthesizeScrollGesture', {
    x: 700,
    y: 400,
    yDistance: -3 * speed,
    speed,
    gestureSourceType: 'mouse',
  })
  const times = await frames.evaluate(({ times: all, end }) => {
    end()
    return all
  })
  return times.slice(1).map((time, index) => time - times[index]!)
}

async function startProfile(devtools: CDPSession): Promise<void> {
  await devtools.send('Profiler.enable')
  await devtools.send('Profiler.setSamplingInterval', { interval: 200 })
  await devtools.send('Profiler.start')
}

async function saveProfile(devtools: CDPSession, folder: string, name: string): Promise<void> {
  const { profile } = await devtools.send('Profiler.stop')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, `${name.replaceAll(' ', '-')}.cpuprofile`), JSON.stringify(profile))
}
