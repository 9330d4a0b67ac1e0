// The connection status of the current cluster: the header, the stale data banner and the error notice.
import { type Locator, type Page, expect } from '@playwright/test'
import type { ErrorCode } from '#shared/errors.ts'

export class ConnectionStatus {
  readonly page: Page

  constructor(page: Page) {
    this.page = page
  }

  get header(): Locator {
    return this.page.getByRole('banner').first()
  }

  /** The status in the header, such as `Connected`. */
  get status(): Locator {
    return this.header.getByRole('status')
  }

  /** The error that appears if the cluster cannot be shown. */
  get notice(): Locator {
    return this.page.getByRole('main').getByRole('alert')
  }

  /** The banner that warns that the data on the page may be outdated. */
  get banner(): Locator {
    return this.page
      .getByRole('main')
      .getByRole('status')
      .filter({ hasText: /Showing data from|The data may be outdated/ })
  }

  /** Waits until the cluster is connected and its state has loaded. */
  async expectConnected(): Promise<void> {
    await expect(this.status).toContainText('Connected', { timeout: 60_000 })
    await expect(this.page.getByRole('region', { name: 'Nodes', exact: true })).toBeVisible()
  }

  async expectError(code: ErrorCode): Promise<void> {
    await expect(this.notice).toHaveAttribute('data-code', code)
  }

  async enterSecret(which: 'passphrase' | 'password', secret: string): Promise<void> {
    await this.notice.getByRole('button', { name: `Enter the ${which}…` }).click()
    const dialog = this.page.getByRole('dialog', { name: new RegExp(`^${which} for`, 'i') })
    await dialog.getByLabel(`Enter the ${which} for`).fill(secret)
    await dialog.getByRole('button', { name: 'Connect' }).click()
    await expect(dialog).toBeHidden()
  }
}
