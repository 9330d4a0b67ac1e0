// The dialog for verifying the host key of an unknown server.
import { type Locator, type Page, expect } from '@playwright/test'

export class HostKeyDialog {
  readonly root: Locator

  constructor(page: Page) {
    this.root = page.getByRole('dialog', { name: /^Verify the host key of/ })
  }

  /** The server's fingerprint, such as `SHA256:…`. */
  async fingerprint(): Promise<string> {
    const label = await this.root.getByRole('img', { name: /^Fingerprint/ }).getAttribute('aria-label')
    return label?.replace('Fingerprint ', '') ?? ''
  }

  async paste(text: string): Promise<void> {
    await this.root.getByLabel('Paste the output').fill(text)
  }

  get comparisonResult(): Locator {
    return this.root.getByRole('status').locator('[data-status]').first()
  }

  get compared(): Locator {
    return this.root.getByRole('checkbox', { name: 'I compared the fingerprints' })
  }

  get trust(): Locator {
    return this.root.getByRole('button', { name: 'Trust this key' })
  }

  /** Saves the key in the user's known_hosts instead of Swarmdeck's. */
  async rememberForUser(): Promise<void> {
    await this.root.getByText('~/.ssh/known_hosts', { exact: true }).click()
  }

  async accept(): Promise<void> {
    await this.trust.click()
    await expect(this.root).toBeHidden()
  }
}
