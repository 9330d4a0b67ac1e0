// The Cluster page, with its autolock setting.
import { type Locator, expect } from '@playwright/test'
import { ActionDialog } from './actionDialog.ts'
import type { Screen } from './cluster.ts'

export class ClusterPage {
  readonly #screen: Screen
  readonly dialog: ActionDialog

  constructor(screen: Screen) {
    this.#screen = screen
    this.dialog = new ActionDialog(screen.page)
  }

  get autolock(): Locator {
    return this.#screen.main.getByRole('switch', { name: 'Autolock' })
  }

  /** Clicks the switch's label, because the input itself is hidden. */
  async toggleAutolock(): Promise<void> {
    await this.#screen.region('Autolock').locator('label').click()
  }

  /** The unlock key in the open dialog. */
  get key(): Locator {
    return this.#screen.dialog.getByText(/^SWMKEY-1-/)
  }

  /** Reads the clipboard by pasting it into the command palette. Pasting there has no side effects. */
  async clipboard(): Promise<string> {
    const { page } = this.#screen
    await page.keyboard.press('Control+k')
    const field = page.getByRole('dialog').getByRole('textbox')
    await field.press('ControlOrMeta+v')
    const text = await field.inputValue()
    await page.keyboard.press('Escape')
    await expect(field).toBeHidden()
    return text
  }
}
