// The operations tray. It shows running and recent operations, and expands to a full list with logs and undo.
import { type Locator, type Page, expect } from '@playwright/test'

export class Operations {
  readonly #tray: Locator

  constructor(page: Page) {
    this.#tray = page.getByRole('region', { name: 'Operations', exact: true })
  }

  /** An operation in the collapsed tray, such as `Scaling web to 4`. */
  item(title: string): Locator {
    return this.#tray.getByRole('status').getByRole('listitem').filter({ hasText: title })
  }

  async expectDone(title: string, timeoutMs = 90_000): Promise<void> {
    await expect(this.item(title)).toHaveAttribute('data-state', 'converged', { timeout: timeoutMs })
  }

  /** Opens the list of all operations. */
  async expand(): Promise<void> {
    await this.#tray.getByRole('button', { name: 'Show all operations' }).click()
  }

  async collapse(): Promise<void> {
    await this.#tray.getByRole('button', { name: 'Collapse operations' }).click()
  }

  /** An operation in the expanded list. */
  entry(title: string): Locator {
    return this.#tray.getByRole('list').first().getByRole('listitem').filter({ hasText: title })
  }

  undo(title: string): Locator {
    return this.#tray.getByRole('button', { name: `Undo: ${title}` })
  }
}
