// What a picture of real machines is taken with.
import type { Page } from '@playwright/test'
import type { FreshLab } from '../../e2e/lab/freshLab.ts'
import type { Camera } from './camera.ts'

export interface Stage {
  readonly page: Page
  readonly machines: FreshLab
  readonly camera: Camera
}

/** What a machine under load may take to do, milliseconds. */
export const patience = { timeout: 240_000 }

/** Opens a place of the program without loading it anew, as in `/c/…/cluster`. */
export const goTo = (page: Page, place: string): Promise<unknown> =>
  page.evaluate((hash) => (location.hash = hash), place)
