// Page object for the Files tab of a task, a service or a volume.
import { expect, type Locator } from '@playwright/test'
import type { Screen } from './cluster.ts'

export class Files {
  readonly editor: Locator
  readonly #screen: Screen

  constructor(screen: Screen) {
    this.#screen = screen
    this.editor = screen.main.getByRole('textbox', { name: /^Content of / })
  }

  async chooseMount(target: string): Promise<void> {
    await this.#screen.main.getByRole('combobox', { name: 'Mount' }).click()
    await this.#screen.page.getByRole('option', { name: `${target} (` }).click()
  }

  async replaceFirstLine(file: string, text: string): Promise<void> {
    await this.#screen.button(file).click()
    await expect(this.editor).toBeFocused()
    await this.editor.press('Shift+End')
    await this.editor.pressSequentially(text)
  }

  async save(): Promise<void> {
    await this.editor.press('ControlOrMeta+s')
    await expect(this.#screen.main.getByText('Saved', { exact: true })).toBeVisible()
  }

  async closeFile(): Promise<void> {
    await this.#screen.button('Back to the folder').click()
  }

  /** Fills in the only field of the open dialog, and confirms. */
  async submitName(name: string, button: string): Promise<void> {
    const { dialog } = this.#screen
    await dialog.getByRole('textbox').fill(name)
    await dialog.getByRole('button', { name: button, exact: true }).click()
    await expect(dialog).toBeHidden()
  }
}
