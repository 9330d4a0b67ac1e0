// A data table, found by its accessible name.
import type { Locator, Page } from '@playwright/test'

export class Table {
  readonly grid: Locator
  /** The rendered rows, without the header. */
  readonly rows: Locator
  /** The filter field of a full-page table. */
  readonly filter: Locator
  /** The bulk actions bar, which is visible only while rows are selected. */
  readonly bulk: Locator
  readonly #page: Page

  constructor(page: Page, name: string) {
    this.#page = page
    this.grid = page.getByRole('grid', { name, exact: true })
    this.rows = this.grid.getByRole('row').filter({ has: page.getByRole('gridcell') })
    this.filter = page.getByRole('textbox', { name: 'Filter', exact: true })
    this.bulk = page.getByRole('region', { name: 'Selected rows' })
  }

  row(name: string): Locator {
    return this.rows.filter({ has: this.#page.getByText(name, { exact: true }) })
  }

  checkbox(name: string): Locator {
    return this.grid.getByRole('checkbox', { name: `Select ${name}`, exact: true })
  }

  /** A column's sort button. */
  header(label: string): Locator {
    return this.grid.getByRole('button', { name: label, exact: true })
  }

  /** Finds a filter button, such as `Running` in the `Status` group. The row count on the button is ignored. */
  facet(label: string, value: string): Locator {
    return this.#page
      .getByRole('group', { name: label, exact: true })
      .getByRole('button', { name: new RegExp(`^${value}\\b`) })
  }

  /** Toggles a value in a filter menu. */
  async choose(label: string, value: string): Promise<void> {
    await this.#page
      .getByRole('toolbar', { name: 'Table' })
      .getByRole('button', { name: new RegExp(`^${label}\\b`) })
      .click()
    await this.#page.getByRole('menuitemcheckbox', { name: value }).click()
    await this.#page.keyboard.press('Escape')
  }

  bulkAction(name: string): Locator {
    return this.bulk.getByRole('button', { name, exact: true })
  }
}
