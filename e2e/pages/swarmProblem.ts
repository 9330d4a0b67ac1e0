// The page shown if the host is not in a swarm, is a worker, or is locked.
import type { Locator, Page } from '@playwright/test'

export class SwarmProblem {
  readonly main: Locator
  readonly title: Locator

  constructor(page: Page) {
    this.main = page.getByRole('main')
    this.title = this.main.getByRole('heading', { level: 1 })
  }

  button(name: string): Locator {
    return this.main.getByRole('button', { name, exact: true })
  }
}
