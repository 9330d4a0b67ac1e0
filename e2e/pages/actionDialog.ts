// The confirmation dialog for an action.
import { type Locator, type Page, expect } from '@playwright/test'

export class ActionDialog {
  readonly root: Locator
  readonly title: Locator
  readonly warnings: Locator
  /** The warnings, the outcome and the effects under Details, in that order. */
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
    this.warnings = this.root.getByRole('list', { name: 'Warnings' }).getByRole('listitem')
    this.consequences = this.root.locator('form > p, li, [aria-label="Affected services"] tbody tr')
    this.commands = this.root
      .getByRole('group', { name: 'Docker command', includeHidden: true })
      .locator('code')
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

  /** Does nothing if Details is already open, because dialogs remember that. */
  async openDetails(): Promise<void> {
    const details = this.root.locator('details', {
      has: this.root.page().getByText('Details', { exact: true }),
    })
    if ((await details.getAttribute('open')) === null) await details.locator('> summary').click()
  }

  /** Makes the dialog create a scheduled rule. */
  async schedule(): Promise<void> {
    await this.button('More options').click()
    await this.root.page().getByRole('menuitem', { name: 'On a schedule…' }).click()
  }

  /** Clicks the confirm button and waits until the action has been accepted. Promises to commit any lines. */
  async confirm(name: string): Promise<void> {
    const promise = this.root.getByRole('checkbox', { name: 'I will add these lines', checked: false })
    await promise
      .or(this.button(name).and(this.root.locator(':enabled')))
      .first()
      .waitFor()
    if (await promise.isVisible()) await promise.click()
    await this.button(name).click()
    await expect(this.root).toBeHidden()
  }
}
