// Setting up a swarm, as its user does it: the page of the machines, and the one that checks and sets them up.
import { expect, type Locator, type Page } from '@playwright/test'

/** What a look at a machine may take while the machine under test is busy. */
const patience = { timeout: 60_000 }

export class SetupPages {
  readonly page: Page

  constructor(page: Page) {
    this.page = page
  }

  /** From the Welcome page to the machines. */
  async begin(): Promise<void> {
    await this.page.getByRole('button', { name: 'Set up a swarm' }).click({ timeout: 30_000 })
  }

  /** Names the machines, one a line, and has them checked. */
  async check(...lines: readonly string[]): Promise<void> {
    await this.page.getByRole('textbox', { name: /addresses$/i }).fill(lines.join('\n'))
    await this.page.getByRole('button', { name: /^Check \d+ machines?$/ }).click()
  }

  /** The sentence on top. */
  get headline(): Locator {
    return this.page.getByRole('heading', { level: 1 })
  }

  /** One machine's block, by its name; by its address until it was read. */
  machine(name: string): Locator {
    return this.page.getByRole('listitem', { name, exact: true })
  }

  /** Says that the keys of so many machines, met for the first time, were compared. */
  async compareKeys(machines: number): Promise<void> {
    const first = machines === 1 ? /^First connection to / : `First connection to ${machines} machines`
    await expect(this.page.getByText(first)).toBeVisible(patience)
    await this.page.getByRole('checkbox', { name: /^I compared / }).click()
  }

  /** The image that tests the network, with the keyboard alone. */
  async testWith(image: string): Promise<void> {
    await this.page.getByRole('button', { name: /^Advanced/ }).press('Enter')
    await this.page.getByLabel('Image for the test').fill(image)
    await this.page.getByRole('button', { name: /^Advanced/ }).press('Enter')
  }

  /** Presses the button once all is ready. */
  async run(): Promise<void> {
    await this.page
      .getByRole('button', { name: /^(Set up|Add) \d+ machines?$/, disabled: false })
      .click(patience)
  }

  /** Waits for the overview of the new swarm. */
  async expectReady(): Promise<void> {
    await expect(this.page.getByRole('heading', { name: /^The swarm is ready/ })).toBeVisible({
      timeout: 400_000,
    })
  }

  /** A step of the run at its machine. */
  step(machine: string, title: string | RegExp): Locator {
    return this.page
      .getByRole('list', { name: `Steps of ${machine}`, exact: true })
      .getByRole('listitem')
      .filter({ hasText: title })
  }
}
