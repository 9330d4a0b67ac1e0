// Takes screenshots in the light and dark themes, optionally at several window sizes.
import { join } from 'node:path'
import type { Page } from '@playwright/test'
import { DesktopApp } from '../../e2e/electron/desktopApp.ts'
import type { DesktopSession } from '../../e2e/electron/session.ts'
import { type Folders, createTempFolders } from '../../e2e/fixtures/browserHost.ts'

export const wide = { width: 1440, height: 900 } as const
/** The app's minimum window size. */
const narrow = { width: 1024, height: 700 } as const
const largest = { width: 2560, height: 1440 } as const

export interface ScreenshotOptions {
  /** Also capture the minimum window size. */
  readonly narrow?: boolean
  /** Also capture a full-screen window on a large display. */
  readonly largest?: boolean
}

export class Camera {
  readonly #folder: string
  readonly #wanted: ReadonlySet<string> | null

  /** @param wanted the files to write, such as `overview-light.png`, or null for all */
  constructor(folder: string, wanted: ReadonlySet<string> | null) {
    this.#folder = folder
    this.#wanted = wanted
  }

  wants(name: string): boolean {
    const files = [name, `${name}-narrow`].flatMap((each) => [`${each}-light.png`, `${each}-dark.png`])
    return this.#wanted === null || files.some((file) => this.#wanted?.has(file))
  }

  /** Captures both themes without reloading, so open dialogs and typed text are preserved. */
  async take(page: Page, name: string, options: ScreenshotOptions = {}): Promise<void> {
    // Move the pointer to a corner, so that no element shows its hover style.
    await page.mouse.move(2, 2)
    await this.#captureThemes(page, name)
    const others = (['narrow', 'largest'] as const).filter((size) => options[size] === true)
    if (others.length === 0) return
    for (const size of others) {
      await page.setViewportSize({ narrow, largest }[size])
      await this.#captureThemes(page, `${name}-${size}`)
    }
    await page.setViewportSize(wide)
    await waitForRedraw(page)
  }

  async #captureThemes(page: Page, name: string): Promise<void> {
    for (const colorScheme of ['light', 'dark'] as const) {
      if (this.#wanted?.has(`${name}-${colorScheme}.png`) === false) continue
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
      await waitForRedraw(page)
      const file = join(this.#folder, `${name}-${colorScheme}.png`)
      await page.screenshot({ path: file })
      process.stdout.write(`${file}\n`)
    }
  }
}

/**
 * Runs `work` with a new app instance and new folders. `work` can prepare files first, then call `open` to
 * start the app.
 */
export async function withWindow<T>(
  session: DesktopSession,
  work: (open: (path: string) => Promise<Page>, folders: Folders) => Promise<T>,
  args: readonly string[] = [],
): Promise<T> {
  const folders = createTempFolders()
  const app = new DesktopApp(session, { folders, args })
  const open = async (path: string): Promise<Page> => {
    const page = await app.open(path)
    await page.setViewportSize(wide)
    return page
  }
  try {
    return await work(open, folders)
  } finally {
    await app.stop()
    folders.remove()
  }
}

/** Pages render gradually as responses arrive, so this waits a fixed time for rendering to finish. */
export async function waitForRender(page: Page): Promise<void> {
  await page.getByRole('main').first().waitFor()
  await page.waitForTimeout(1500)
}

/** Gives colors and charts time to update after a change of theme or size. */
const waitForRedraw = (page: Page): Promise<void> => page.waitForTimeout(300)
