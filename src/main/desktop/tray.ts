// The tray icon shows the health of the least healthy cluster. Its menu lists all clusters.
import { isDeepStrictEqual } from 'node:util'
import { app, Menu, Tray } from 'electron'
import type { HealthSummary } from './trayHealth.ts'
import { healthIcon } from './icons.ts'
import { hasSystemTray } from './systemTray.ts'

interface TrayActions {
  readonly showWindow: () => void
  readonly showCluster: (connectionId: string) => void
}

export class StatusTray {
  readonly #actions: TrayActions
  #tray: Tray | null = null
  #summary: HealthSummary = { worst: 'unknown', headline: 'Starting', clusters: [] }
  #isDestroyed = false

  constructor(actions: TrayActions) {
    this.#actions = actions
  }

  /** Shows the tray icon. Resolves to false if the desktop currently has no tray. */
  async ensureShown(): Promise<boolean> {
    if (!(await hasSystemTray(process.platform, process.env)) || this.#isDestroyed) return false
    if (this.#tray === null) {
      this.#tray = new Tray(healthIcon(this.#summary.worst))
      // Skip the click handler on macOS, where clicking the icon opens the menu.
      if (process.platform !== 'darwin') this.#tray.on('click', this.#actions.showWindow)
      this.#render()
    }
    return true
  }

  update(summary: HealthSummary): void {
    // Skip unchanged summaries, because replacing the menu would close it while the user has it open.
    if (isDeepStrictEqual(summary, this.#summary)) return
    if (summary.worst !== this.#summary.worst) this.#tray?.setImage(healthIcon(summary.worst))
    this.#summary = summary
    this.#render()
  }

  destroy(): void {
    this.#isDestroyed = true
    this.#tray?.destroy()
    this.#tray = null
  }

  #render(): void {
    const { headline, clusters } = this.#summary
    this.#tray?.setToolTip(`Swarmdeck · ${headline}`)
    this.#tray?.setContextMenu(
      Menu.buildFromTemplate([
        { label: 'Open Swarmdeck', click: this.#actions.showWindow },
        { type: 'separator' },
        // Escape `&`, because Electron treats a single ampersand as an access key marker.
        ...clusters.map(({ id, label }) => ({
          label: label.replaceAll('&', '&&'),
          click: () => this.#actions.showCluster(id),
        })),
        { type: 'separator' },
        { label: 'Quit Swarmdeck', click: () => app.quit() },
      ]),
    )
  }
}
