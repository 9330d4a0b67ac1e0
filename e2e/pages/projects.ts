// The Compose projects panel of a Docker host that is not in a swarm.
import type { Locator, Page } from '@playwright/test'

export class Projects {
  readonly panel: Locator
  readonly dialog: Locator
  readonly output: Locator

  constructor(page: Page) {
    this.panel = page.getByRole('region', { name: 'Managed by Compose' })
    this.dialog = page.getByRole('dialog')
    this.output = this.panel.getByLabel('Output')
  }

  containers(project: string): Locator {
    return this.panel.getByRole('table', { name: `Containers of ${project}` })
  }

  async start(): Promise<void> {
    await this.panel.getByRole('button', { name: 'Start a project…' }).click()
  }

  async takeDown(project: string): Promise<void> {
    await this.panel.getByRole('button', { name: `Take ${project} down…` }).click()
  }

  async selectSource(kind: 'Text' | 'Files' | 'Folder' | 'Git'): Promise<void> {
    await this.dialog.getByText(kind, { exact: true }).click()
  }

  async preview(): Promise<void> {
    await this.dialog.getByRole('button', { name: 'Preview' }).click()
  }

  async confirm(label: string): Promise<void> {
    await this.dialog.getByRole('button', { name: label, exact: true }).click()
  }
}
