// The welcome page, which lists saved connections and the hosts discovered on this computer.
import { type Locator, type Page, expect } from '@playwright/test'
import { Screen } from './cluster.ts'
import { AddressDialog } from './addressDialog.ts'

export class Welcome {
  readonly page: Page

  constructor(page: Page) {
    this.page = page
  }

  async show(): Promise<void> {
    await this.page.getByRole('link', { name: 'Your clusters' }).click()
    await expect(this.page.getByRole('heading', { level: 1, name: /Your clusters|Welcome/ })).toBeVisible()
  }

  async openDemo(): Promise<Screen> {
    await this.page.getByRole('button', { name: 'Open the demo swarm' }).click()
    return await Screen.ofOverview(this.page)
  }

  async openCluster(name: string): Promise<void> {
    await this.page
      .getByRole('navigation', { name: 'Clusters' })
      .getByRole('link', { name: new RegExp(`^${name}`) })
      .click()
  }

  card(name: string): Locator {
    return this.page
      .getByRole('main')
      .getByRole('listitem')
      .filter({ has: this.page.getByRole('button', { name: `Actions for ${name}`, exact: true }) })
  }

  /** Selects an item, such as `Edit…`, from a card's menu. */
  async choose(name: string, item: string): Promise<void> {
    await this.card(name)
      .getByRole('button', { name: `Actions for ${name}` })
      .click()
    await this.page.getByRole('menuitem', { name: item, exact: true }).click()
  }

  async addByAddress(): Promise<AddressDialog> {
    await this.page.getByRole('button', { name: 'Add a cluster' }).click()
    return new AddressDialog(this.page.getByRole('dialog', { name: 'Add a cluster by its address' }))
  }

  async edit(name: string): Promise<AddressDialog> {
    await this.choose(name, 'Edit…')
    return new AddressDialog(this.page.getByRole('dialog', { name: `Edit ${name}` }))
  }

  /** A host that was discovered on this computer. */
  found(name: string): Locator {
    return this.page
      .getByRole('region', { name: 'Add a cluster' })
      .getByRole('listitem')
      .filter({ has: this.page.getByText(name, { exact: true }) })
  }

  async addFound(name: string): Promise<void> {
    await this.page.getByRole('button', { name: `Add ${name}`, exact: true }).click()
  }
}
