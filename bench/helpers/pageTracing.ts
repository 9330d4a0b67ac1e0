// Opens a page in Chromium and traces its main thread. Unlike frame times, the CPU time of a task is not
// affected by other load on the machine.
import { chromium, type Page } from '@playwright/test'
import { z } from 'zod'
import { chromiumFlags, findChromium } from '../../e2e/chromium.ts'
import type { BrowserHost } from '../../e2e/fixtures/browserHost.ts'

export async function openPage(host: BrowserHost): Promise<Page> {
  const executablePath = findChromium()
  const browser = await chromium.launch({
    args: chromiumFlags,
    ...(executablePath === null ? {} : { executablePath }),
  })
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } })
  await page.goto(host.address)
  return page
}

const traceEvent = z.object({
  name: z.string(),
  pid: z.number(),
  tid: z.number(),
  /** CPU time in microseconds. */
  tdur: z.number().optional(),
  args: z.object({ name: z.unknown().optional() }).optional(),
})

/** Records the CPU time of each main-thread task during `run`, in milliseconds. */
export async function recordTasks<T>(
  page: Page,
  run: () => Promise<T>,
): Promise<{ readonly result: T; readonly tasks: readonly number[] }> {
  const browser = page.context().browser()
  if (browser === null) throw new Error('The page is not attached to a browser.')
  const session = await browser.newBrowserCDPSession()
  const events: z.infer<typeof traceEvent>[] = []
  session.on('Tracing.dataCollected', ({ value }) => {
    for (const each of value) {
      const event = traceEvent.safeParse(each)
      if (event.success) events.push(event.data)
    }
  })
  await session.send('Tracing.start', {
    transferMode: 'ReportEvents',
    traceConfig: { includedCategories: ['toplevel'] },
  })
  const result = await run()
  const complete = new Promise((resolve) => session.once('Tracing.tracingComplete', resolve))
  await session.send('Tracing.end')
  await complete
  const threadOf = ({ pid, tid }: { readonly pid: number; readonly tid: number }): string => `${pid}/${tid}`
  const mainThreads = new Set(
    events
      .filter(({ name, args }) => name === 'thread_name' && args?.name === 'CrRendererMain')
      .map(threadOf),
  )
  const tasks = events
    .filter((event) => event.name.endsWith('RunTask') && mainThreads.has(threadOf(event)))
    .map(({ tdur = 0 }) => tdur / 1000)
  return { result, tasks }
}
