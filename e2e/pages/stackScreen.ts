// The pages of a stack: where a new one begins, its files, the plan, the deploy, what was deployed before.
import { type Locator, expect } from '@playwright/test'
import type { Screen } from './cluster.ts'

export class StackScreen {
  readonly #screen: Screen
  readonly name: Locator
  /** The text of the file that is open. */
  readonly code: Locator
  readonly files: Locator
  readonly problems: Locator
  /** What deploying does, in one sentence. */
  readonly sentence: Locator
  readonly prune: Locator
  /** How a deploy stands; its state is the attribute `data-state`. */
  readonly outcome: Locator
  readonly revisions: Locator

  constructor(screen: Screen) {
    const { main, page } = screen
    this.#screen = screen
    this.name = main.getByRole('textbox', { name: 'Name of the stack' })
    this.code = main.locator('.cm-content[contenteditable=true]')
    this.files = main.getByRole('region', { name: 'Files' })
    this.problems = main.getByRole('region', { name: 'Problems' })
    this.sentence = main.getByRole('status', { name: 'What deploying does' })
    this.prune = main.getByRole('checkbox', { name: 'Prune services not in the file' })
    this.outcome = page.locator('[data-state][role=status]')
    this.revisions = main.getByRole('table', { name: /^Revisions of / })
  }

  /** Puts a text in the place of the whole file, as pasting does. */
  async write(text: string): Promise<void> {
    await this.code.click()
    await this.#screen.page.keyboard.press('ControlOrMeta+a')
    await this.#screen.page.keyboard.insertText(text)
  }

  /** Waits until the files were checked and nothing is an error. */
  async isRight(): Promise<void> {
    await expect(this.problems.locator('[data-current]')).not.toContainText('error')
  }

  /** The line that the cursor is in. */
  get line(): Locator {
    return this.#screen.main.locator('.cm-activeLineGutter').filter({ hasText: /\d/ })
  }

  async plan(): Promise<void> {
    await this.#screen.button('Plan').click()
    await expect(this.sentence).toBeVisible()
  }

  /** An item of the plan, as in `web`. */
  item(name: string): Locator {
    return this.#screen.main
      .getByRole('navigation', { name: 'Items of the plan' })
      .getByRole('button', { name: new RegExp(`\\b${name}\\b`) })
  }

  /** A field of the item that is shown. */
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
