// The log viewer of a service or task.
import { readFileSync } from 'node:fs'
import type { Locator, Page } from '@playwright/test'

export interface DownloadedLine {
  readonly at: string
  readonly task: string
  readonly stream: string
  readonly text: string
}

export class Logs {
  readonly pane: Locator
  /** The list is virtualized, so it contains only the visible lines and a few lines around them. */
  readonly lines: Locator
  readonly search: Locator
  readonly hits: Locator
  readonly regex: Locator
  readonly onlyHits: Locator
  readonly pause: Locator
  readonly follow: Locator
  /** The button that scrolls to the end of the log. It has a label such as `120 new lines`. */
  readonly newLinesButton: Locator
  /** The highlighted search matches. */
  readonly marks: Locator
  readonly since: Locator
  readonly tail: Locator
  readonly #page: Page

  constructor(page: Page) {
    this.#page = page
    this.pane = page.getByRole('region', { name: 'Logs', exact: true })
    this.lines = this.pane.getByRole('region', { name: 'Log lines' })
    this.search = this.pane.getByRole('textbox', { name: 'Search in these lines' })
    this.hits = this.pane.getByRole('toolbar').getByRole('status')
    this.regex = this.pane.getByRole('button', { name: 'Regular expression' })
    this.onlyHits = this.pane.getByRole('button', { name: 'Only matching lines' })
    this.pause = this.pane.getByRole('button', { name: 'Pause' })
    this.marks = this.lines.locator('mark')
    const range = page.getByRole('dialog')
    this.since = range.getByRole('textbox', { name: 'Since' })
    this.tail = range.getByRole('textbox', { name: 'Lines per task' })
    this.follow = this.pane.getByRole('button', { name: 'Follow', exact: true })
    this.newLinesButton = this.pane.getByRole('button', { name: /new lines?$/ })
  }

  line(text: string): Locator {
    return this.lines.getByText(text, { exact: true })
  }

  /** Selects a preset time range. `current` is the label of the range that is selected now. */
  async selectRange(current: string, next: string): Promise<void> {
    await this.pane.getByRole('button', { name: current }).click()
    await this.#page.getByRole('dialog').getByRole('button', { name: next }).click()
  }

  async setCustomRange(
    current: string,
    range: { readonly since?: string; readonly tail?: string },
  ): Promise<void> {
    await this.pane.getByRole('button', { name: current }).click()
    await this.since.fill(range.since ?? '')
    await this.tail.fill(range.tail ?? '')
    await this.#page.getByRole('dialog').getByRole('button', { name: 'Load' }).click()
  }

  /** Downloads and parses the current lines. */
  async download(): Promise<readonly DownloadedLine[]> {
    const [download] = await Promise.all([
      this.#page.waitForEvent('download'),
      this.pane.getByRole('button', { name: 'Download these lines' }).click(),
    ])
    return readFileSync(await download.path(), 'utf8')
      .trimEnd()
      .split('\n')
      .map((line) => {
        const [at = '', task = '', stream = '', text = ''] = line.split('\t')
        return { at, task, stream, text }
      })
  }
}
