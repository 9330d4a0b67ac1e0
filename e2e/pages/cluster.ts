// Page objects for opening a cluster and using its pages.
import { type Locator, type Page, expect } from '@playwright/test'
import type { Swarmdeck } from '../fixtures/swarmdeck.ts'
import { Operations } from './operations.ts'
import { Table } from './table.ts'

export type SidebarPage =
  | 'Overview'
  | 'Nodes'
  | 'Services'
  | 'Stacks'
  | 'Secrets & configs'
  | 'Sites'
  | 'Networks'
  | 'Activity'
  | 'Cluster'

export class Cluster {
  readonly id: string
  readonly #swarmdeck: Swarmdeck

  constructor(swarmdeck: Swarmdeck, id: string) {
    this.#swarmdeck = swarmdeck
    this.id = id
  }

  /** Opens a route within the cluster, such as `services/shop_api/logs`. */
  async open(route = 'overview'): Promise<Screen> {
    return new Screen(await this.#swarmdeck.open(`/c/${this.id}/${route}`), this.id)
  }
}

/** Page object for a window that shows a cluster. */
export class Screen {
  readonly page: Page
  readonly #id: string
  /** The page content, excluding the cluster list, header and sidebar. */
  readonly main: Locator
  /** The page's title. On the overview, this is the health summary. */
  readonly title: Locator
  readonly operations: Operations
  readonly dialog: Locator

  constructor(page: Page, id: string) {
    this.page = page
    this.#id = id
    this.main = page.getByRole('main')
    this.title = this.main.getByRole('heading', { level: 1 })
    this.operations = new Operations(page)
    this.dialog = page.getByRole('dialog')
  }

  /** Waits until the page shows the overview of a cluster. */
  static async ofOverview(page: Page): Promise<Screen> {
    await expect(page).toHaveURL(/\/overview$/)
    return new Screen(page, /\/c\/([^/]+)\//.exec(page.url())?.[1] ?? '')
  }

  /** Clicks a link in the sidebar. */
  async go(route: SidebarPage): Promise<void> {
    await this.page
      .getByRole('navigation', { name: 'Cluster pages' })
      .getByRole('link', { name: route })
      .click()
  }

  /** Navigates to a route within the cluster without reloading, and waits until the new page is rendered. */
  async goTo(route: string): Promise<void> {
    await this.page.evaluate((hash) => (location.hash = hash), `/c/${this.#id}/${route}`)
    // A route may redirect, and the old page stays visible in the meantime. Wait until the rendered page
    // matches the URL.
    await this.page.waitForFunction(() => {
      const [requested = ''] = location.hash.slice(1).split('?')
      const rendered = document.querySelector<HTMLElement>('main[data-page]')?.dataset['page'] ?? requested
      return decodeURI(rendered) === decodeURI(requested)
    })
  }

  table(name: string): Table {
    return new Table(this.page, name)
  }

  region(name: string): Locator {
    return this.main.getByRole('region', { name })
  }

  tab(name: string): Locator {
    return this.main.getByRole('tab', { name })
  }

  button(name: string | RegExp): Locator {
    return this.main.getByRole('button', { name, exact: true })
  }

  /** Chooses an item of the page header's menu, or of a row's menu. */
  async chooseAction(item: string, row?: string): Promise<void> {
    const name = row === undefined ? /^More actions for / : `Actions for ${row}`
    await this.main.getByRole('button', { name, exact: true }).click()
    await this.page.getByRole('menuitem', { name: item }).click()
  }

  /** A value in the summary row below the title, such as `Replicas`. */
  fact(label: string): Locator {
    return this.main
      .locator('div')
      .filter({ has: this.page.getByRole('term').getByText(label, { exact: true }) })
      .last()
      .getByRole('definition')
  }
}
