// The confirmation dialog for an action.
import { type Locator, type Page, expect } from '@playwright/test'

export class ActionDialog {
  readonly root: Locator
  readonly title: Locator
  readonly consequences: Locator
  /** The equivalent Docker commands. */
  readonly commands: Locator
  readonly cancel: Locator
  readonly error: Locator
  readonly recheck: Locator
  /** The field in which the user types the resource's name to confirm an irreversible action. */
  readonly typedName: Locator

  constructor(page: Page) {
    this.root = page.getByRole('dialog')
    this.title = this.root.getByRole('heading', { level: 2 })
    this.consequences = this.root.getByRole('listitem')
    this.commands = this.root.getByRole('group', { name: 'Docker command' }).getByRole('code')
    this.cancel = this.root.getByRole('button', { name: 'Cancel' })
    this.error = this.root.getByRole('alert')
    this.recheck = this.root.getByRole('button', { name: 'Check again' })
    this.typedName = this.root.getByRole('textbox', { name: /^Type .* to confirm$/ })
  }

  field(name: string): Locator {
    return this.root.getByRole('textbox', { name, exact: true })
  }

  button(name: string): Locator {
    return this.root.getByRole('button', { name, exact: true })
  }

  /** Clicks the confirm button and waits until the action has been accepted. */
  async confirm(name: string): Promise<void> {
    await this.button(name).click()
    await expect(this.root).toBeHidden()
  }
}
