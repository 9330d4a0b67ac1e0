// The native parts of the desktop app, which Playwright cannot click: message boxes and the application menu.
import { type ElectronApplication, expect } from '@playwright/test'

interface MessageBox {
  readonly message: string
  readonly detail?: string
  readonly buttons: readonly string[]
  readonly title?: string
  readonly hasParent: boolean
}

declare global {
  /** This global exists only in the main process of the app under test. */
  var messageBoxes: Array<{ box: MessageBox; respond(index: number): void }>
}

export class NativeUi {
  readonly #app: ElectronApplication

  private constructor(app: ElectronApplication) {
    this.#app = app
  }

  /** Intercepts message boxes, so that each one waits for a call to `answer` instead of appearing. */
  static async attach(app: ElectronApplication): Promise<NativeUi> {
    await app.evaluate(({ dialog, BrowserWindow }) => {
      globalThis.messageBoxes = []
      const showMessageBox = (parent: unknown, { message, detail, buttons, title }: MessageBox) =>
        new Promise((resolve) => {
          const box = { message, detail, buttons, title, hasParent: parent instanceof BrowserWindow }
          messageBoxes.push({ box, respond: (response) => resolve({ response, checkboxChecked: false }) })
        })
      Object.assign(dialog, { showMessageBox })
    })
    return new NativeUi(app)
  }

  /** Waits for a message box, clicks one of its buttons, and returns its text. */
  async answer(button: string): Promise<string> {
    const first = () => this.#app.evaluate(() => messageBoxes[0]?.box)
    await expect.poll(first).toMatchObject({ title: 'Swarmdeck', hasParent: true })
    const { message, detail = '', buttons } = (await first())!
    expect(buttons, message).toContain(button)
    // The click can quit the app, so it is delayed until `evaluate` has returned.
    await this.#app.evaluate((_, index) => {
      const open = messageBoxes.shift()
      setTimeout(() => open?.respond(index), 20)
    }, buttons.indexOf(button))
    return `${message}\n${detail}`
  }

  async menuLabels(menu: string): Promise<string[]> {
    return await this.#app.evaluate(
      ({ Menu }, name) =>
        Menu.getApplicationMenu()
          ?.items.find(({ label }) => label === name)
          ?.submenu?.items.map(({ label }) => label) ?? [],
      menu,
    )
  }

  async clickMenuItem(label: string): Promise<void> {
    await this.#app.evaluate(({ Menu, BrowserWindow }, name) => {
      const items = Menu.getApplicationMenu()?.items.flatMap(({ submenu }) => submenu?.items ?? [])
      const item = items?.find((each) => each.label === name)
      if (item === undefined) throw new Error(`The menu has no item "${name}".`)
      const [window] = BrowserWindow.getAllWindows()
      setTimeout(() => Reflect.apply(item.click, item, [undefined, window, window?.webContents]), 20)
    }, label)
  }

  windowCount(): Promise<number> {
    return this.#app.evaluate(({ BrowserWindow }) => BrowserWindow.getAllWindows().length)
  }
}
