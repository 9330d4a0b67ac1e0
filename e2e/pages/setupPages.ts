// The two pages of the setup wizard: entering the servers, then checking and setting them up.
import { expect, type Locator, type Page } from '@playwright/test'

/** Checking a server is slow when this computer is busy. */
const longTimeout = { timeout: 60_000 }

export class SetupPages {
  readonly page: Page

  constructor(page: Page) {
    this.page = page
  }

  /** Opens the wizard from the welcome page. */
  async open(): Promise<void> {
    await this.page.getByRole('button', { name: 'Set up a swarm' }).click({ timeout: 30_000 })
  }

  /** Enters one server per line and starts the checks. */
  async check(...lines: readonly string[]): Promise<void> {
    await this.page.getByRole('textbox', { name: /addresses$/i }).fill(lines.join('\n'))
    await this.page.getByRole('button', { name: /^Check \d+ servers?$/ }).click()
  }

  get headline(): Locator {
    return this.page.getByRole('heading', { level: 1 })
  }

  /** Finds a server's card. `name` is the hostname, or the address if the wizard has not read the hostname yet. */
  server(name: string): Locator {
    return this.page.getByRole('listitem', { name, exact: true })
  }

  /** Confirms the host keys of `serverCount` unknown servers. */
  async compareKeys(serverCount: number): Promise<void> {
    const first = serverCount === 1 ? /^First connection to / : `First connection to ${serverCount} servers`
    await expect(this.page.getByText(first)).toBeVisible(longTimeout)
    await this.page.getByRole('button', { name: /^Trust th/ }).click()
  }

  /** Sets the image for the network test. Uses the keyboard, because some tests limit the number of mouse clicks. */
  async setTestImage(image: string): Promise<void> {
    await this.page.getByRole('button', { name: /^Advanced/ }).press('Enter')
    await this.page.getByLabel('Test image').fill(image)
    await this.page.getByRole('button', { name: /^Advanced/ }).press('Enter')
  }

  /** Starts the setup once its button is enabled. */
  async run(): Promise<void> {
    await this.page
      .getByRole('button', { name: /^(Set up|Add) \d+ servers?$/, disabled: false })
      .click(longTimeout)
  }

  /** Waits for the overview of the new swarm. */
  async expectReady(): Promise<void> {
    await expect(this.page.getByRole('heading', { name: /^The swarm is ready/ })).toBeVisible({
      timeout: 400_000,
    })
  }

  step(server: string, title: string | RegExp): Locator {
    return this.page
      .getByRole('list', { name: `Steps for ${server}`, exact: true })
      .getByRole('listitem')
      .filter({ hasText: title })
  }
}
