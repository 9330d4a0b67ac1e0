// Times interactions in Chromium, from the click or key press to the frame that shows the result.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { CDPSession, Page } from '@playwright/test'
import { figuresOf, type Figures } from './figures.ts'

export interface PageTimesOptions {
  /** The base URL of the cluster's pages, such as http://127.0.0.1:4000/#/c/demo */
  readonly cluster: string
  readonly rounds: number
  /** The folder for each step's CPU profile. Null disables profiling. */
  readonly profiles: string | null
}

/** An attribute of all matching elements, or their text if no attribute is given. */
interface Watched {
  readonly selector: string
  readonly attribute?: string
}

interface Step {
  readonly name: string
  readonly before?: (page: Page) => Promise<unknown>
  readonly act: (page: Page) => Promise<unknown>
  /** The step is done when this content changes. */
  readonly watched: Watched
  readonly after?: (page: Page) => Promise<unknown>
}

const place = (page: Page, name: string) =>
  page
    .getByRole('navigation', { name: 'Places' })
    .getByRole('link', { name: new RegExp(`^${name}\\b`) })
    .click()
const rowCount: Watched = { selector: '[role=grid]', attribute: 'aria-rowcount' }
const rows: Watched = { selector: '[role=grid] [data-row]', attribute: 'data-row' }
const found: Watched = { selector: '[role=dialog] [data-action]' }
const openServices = async (page: Page) => {
  await place(page, 'Services')
  await page.getByRole('grid', { name: 'Services' }).waitFor()
}
const openPalette = async (page: Page) => {
  await page.keyboard.press('Control+k')
  await page.getByRole('dialog').getByRole('textbox').waitFor()
}
const away = async (page: Page) => {
  await place(page, 'Secrets')
  await page.getByRole('heading', { level: 1, name: 'Secrets' }).waitFor()
}

const steps: readonly Step[] = [
  { name: 'open services', before: away, act: (page) => place(page, 'Services'), watched: rows },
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
    watched: found,
    after: (page) => page.keyboard.press('Escape'),
  },
  {
    name: 'search in the palette',
    before: openPalette,
    act: (page) => page.keyboard.press('q'),
    watched: found,
    after: (page) => page.keyboard.press('Escape'),
  },
  {
    name: 'find an action in the palette',
    before: async (page) => {
      await openPalette(page)
      await page.keyboard.type('scale')
    },
    act: (page) => page.keyboard.type(' w'),
    watched: found,
    after: (page) => page.keyboard.press('Escape'),
  },
  { name: 'open stacks', before: away, act: (page) => place(page, 'Stacks'), watched: rows },
  { name: 'open nodes', before: away, act: (page) => place(page, 'Nodes'), watched: rows },
  {
    name: 'open the topology',
    before: away,
    act: (page) => place(page, 'Topology'),
    watched: { selector: '[role=listbox][aria-label=Services]', attribute: 'aria-label' },
  },
  {
    name: 'open the overview',
    before: away,
    act: (page) => place(page, 'Overview'),
    watched: { selector: 'main h1' },
  },
]

export interface StepTimes extends Figures {
  /** The first run, which includes compiling the page's code and filling caches. */
  readonly first?: number
}

/** Fast scrolling, and the highest speed at which rows can still be read. */
const quickly = 4_000
const readably = 1_000

/** Returns the times of each step by name, plus frame times for scrolling the service list and plain text. */
export async function timePages(
  page: Page,
  options: PageTimesOptions,
): Promise<ReadonlyMap<string, StepTimes>> {
  const { cluster, rounds, profiles } = options
  const devtools = await page.context().newCDPSession(page)
  await page.goto(`${cluster}/services`)
  await page.getByRole('grid', { name: 'Services' }).waitFor({ timeout: 120_000 })
  // Services appear before their tasks have loaded, and loading the tasks keeps the page busy.
  await page.getByText('Reading the tasks').waitFor({ state: 'hidden', timeout: 120_000 })
  await page.waitForTimeout(5_000)
  const times = new Map<string, StepTimes>()
  for (const step of steps) {
    const samples: number[] = []
    for (let round = 0; round <= rounds; round += 1) {
      await step.before?.(page)
      await page.waitForTimeout(300)
      const isProfiled = profiles !== null && round === rounds
      if (isProfiled) await startProfile(devtools)
      const took = await answerTime(page, step)
      if (isProfiled) await endProfile(devtools, profiles, step.name)
      samples.push(took)
      await step.after?.(page)
    }
    times.set(step.name, { ...figuresOf(samples.slice(1)), first: samples[0]! })
  }
  await openServices(page)
  const peer = await plainText(page)
  const scrolls = [
    { name: 'frame, slow scrolling', of: page, speed: readably, frames: [] as number[] },
    { name: 'frame, fast scrolling', of: page, speed: quickly, frames: [] as number[] },
    { name: 'frame, fast scrolling of plain text', of: peer, speed: quickly, frames: [] as number[] },
  ]
  if (profiles !== null) await startProfile(devtools)
  for (let round = 0; round < rounds; round += 1)
    for (const { of, speed, frames } of scrolls) frames.push(...(await framesOfScrolling(of, speed)))
  if (profiles !== null) await endProfile(devtools, profiles, 'scrolling')
  await peer.close()
  for (const { name, frames } of scrolls) times.set(name, figuresOf(frames))
  return times
}

/** The scrolling baseline for this computer and browser: static text without scripts. */
async function plainText(beside: Page): Promise<Page> {
  const page = await beside.context().browser()!.newPage({ viewport: beside.viewportSize() })
  const lines = Array.from({ length: 1_000 }, (_, index) => `Running shop_web_${index} 3/3 `.repeat(5))
  await page.setContent(
    `<pre role="grid" style="height: 95vh; overflow: auto; line-height: 28px">${lines.join('\n')}</pre>`,
  )
  return page
}

async function answerTime(page: Page, { act, watched }: Step): Promise<number> {
  const answer = await page.evaluateHandle(({ selector, attribute }) => {
    const look = (): string =>
      [...document.querySelectorAll(selector)]
        .map((each) => (attribute === undefined ? each.textContent : each.getAttribute(attribute)))
        .join()
    const before = look()
    let began: number | null = null
    for (const kind of ['click', 'keydown'] as const)
      addEventListener(kind, (event) => (began = event.timeStamp), { capture: true, once: true })
    const done = new Promise<number>((resolve) => {
      const check = (): void => {
        const now = look()
        if (began === null || now === '' || now === before) {
          requestAnimationFrame(check)
          return
        }
        // The message arrives after this frame is painted.
        const { port1, port2 } = new MessageChannel()
        port1.addEventListener('message', () => resolve(performance.now() - began!))
        port1.start()
        port2.postMessage(null)
      }
      requestAnimationFrame(check)
    })
    return { done }
  }, watched)
  await act(page)
  return await answer.evaluate(({ done }) => done)
}

/** Returns the milliseconds between frames while scrolling from the top for three seconds. */
async function framesOfScrolling(page: Page, speed: number): Promise<readonly number[]> {
  const devtools = await page.context().newCDPSession(page)
  await page.getByRole('grid').evaluate((grid) => {
    for (const each of [grid, grid.parentElement]) each?.scrollTo({ top: 0 })
  })
  await page.waitForTimeout(500)
  const frames = await page.evaluateHandle(() => {
    const times: number[] = []
    const note = (now: number): void => {
      times.push(now)
      next = requestAnimationFrame(note)
    }
    let next = requestAnimationFrame(note)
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

async function endProfile(devtools: CDPSession, folder: string, name: string): Promise<void> {
  const { profile } = await devtools.send('Profiler.stop')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, `${name.replaceAll(' ', '-')}.cpuprofile`), JSON.stringify(profile))
}
