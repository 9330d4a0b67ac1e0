// The Add a node dialog, and the Join tokens dialog, which has the same steps.
import type { Locator, Page } from '@playwright/test'

export class AddNodeDialog {
  readonly #page: Page
  readonly root: Locator
  readonly address: Locator
  readonly firewallCommand: Locator
  readonly joinCommand: Locator

  constructor(page: Page, name: 'Add a node' | 'Join tokens' = 'Add a node') {
    this.#page = page
    this.root = page.getByRole('dialog', { name })
    this.address = this.root.getByLabel('Address of the new server')
    this.firewallCommand = this.root.getByRole('group', { name: 'Firewall command' }).locator('pre')
    this.joinCommand = this.root.getByRole('group', { name: 'Join command' }).locator('pre')
  }

  /** Works on the Nodes page and the Cluster page. */
  async open(choice: 'Over SSH' | 'With a join command'): Promise<void> {
    await this.#page.getByRole('button', { name: 'Add a node' }).click({ timeout: 30_000 })
    await this.root.getByRole('button', { name: choice }).click()
  }

  button(name: string): Locator {
    return this.root.getByRole('button', { name, exact: true })
  }
}
