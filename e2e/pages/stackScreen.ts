// The pages of a stack: the editor, the plan, the deploy progress and the revision history.
import { type Locator, expect } from '@playwright/test'
import type { Screen } from './cluster.ts'

export class StackScreen {
  readonly #screen: Screen
  readonly name: Locator
  /** The editor with the open file. */
  readonly code: Locator
  readonly files: Locator
  readonly problems: Locator
  /** The one-sentence summary of the plan. */
  readonly summary: Locator
  readonly prune: Locator
  /** The deploy status. Its `data-state` attribute holds the operation's state. */
  readonly outcome: Locator
  readonly revisions: Locator

  constructor(screen: Screen) {
    const { main, page } = screen
    this.#screen = screen
    this.name = main.getByRole('textbox', { name: 'Stack name' })
    this.code = main.locator('.cm-content[contenteditable=true]')
    this.files = main.getByRole('region', { name: 'Files' })
    this.problems = main.getByRole('region', { name: 'Problems' })
    this.summary = main.getByRole('status', { name: 'Plan summary' })
    this.prune = main.getByRole('checkbox', { name: 'Remove services not in the file' })
    this.outcome = page.locator('[data-state][role=status]')
    this.revisions = main.getByRole('table', { name: /^Revisions of / })
  }

  /** On the Deploy page, fills in a template with its defaults and opens the plan. Takes two clicks. */
  async planTemplate(template: string, stack: string): Promise<void> {
    const { main, page } = this.#screen
    await main.getByRole('link').getByText(template, { exact: true }).click()
    await expect(main.getByRole('textbox', { name: 'Name', exact: true })).toBeFocused()
    await page.keyboard.type(stack)
    await this.#screen.button('Review and deploy').click()
    await expect(this.summary).toBeVisible()
  }

  /** Drops a file or folder on the Deploy page. */
  async drop(path: string): Promise<void> {
    const { page } = this.#screen
    const session = await page.context().newCDPSession(page)
    const data = { items: [], files: [path], dragOperationsMask: 1 }
    for (const type of ['dragEnter', 'dragOver', 'drop'] as const)
      await session.send('Input.dispatchDragEvent', { type, x: 600, y: 400, data })
  }

  /** Replaces the whole file, as if by pasting. */
  async write(text: string): Promise<void> {
    await this.code.click()
    await this.#screen.page.keyboard.press('ControlOrMeta+a')
    await this.#screen.page.keyboard.insertText(text)
  }

  /** Waits until validation finishes without errors. */
  async expectValid(): Promise<void> {
    await expect(this.problems.locator('[data-current]')).not.toContainText('error')
  }

  /** The number of the line with the cursor. */
  get line(): Locator {
    return this.#screen.main.locator('.cm-activeLineGutter').filter({ hasText: /\d/ })
  }

  async plan(): Promise<void> {
    await this.#screen.button('Review and deploy').click()
    await expect(this.summary).toBeVisible()
  }

  /** Finds a changed object in the deployment plan by name, such as the service `web`. */
  item(name: string): Locator {
    return this.#screen.main
      .getByRole('region', { name: 'Changes', exact: true })
      .getByRole('button', { name: new RegExp(`^\\w+ \\w+ ${name}\\b`) })
  }

  /** Shows an object's fields. A plan's only change is expanded already. */
  async expand(name: string): Promise<void> {
    if ((await this.item(name).getAttribute('aria-expanded')) === 'false') await this.item(name).click()
  }

  async showUnchanged(): Promise<void> {
    await this.#screen.main.getByRole('button', { name: /^Show \d+ unchanged object/ }).click()
  }

  /** Finds the row for one setting of an object that is expanded in the deployment plan. */
  field(item: string, name: string): Locator {
    return this.#screen.region(item).getByRole('row').filter({ hasText: name })
  }

  async deploy(stack: string): Promise<void> {
    await this.#screen.button(`Deploy ${stack}`).click()
    await expect(this.outcome).toBeVisible()
  }

  revision(number: number): Locator {
    return this.revisions
      .getByRole('row')
      .filter({ has: this.#screen.page.getByRole('rowheader', { name: String(number), exact: true }) })
  }
}
