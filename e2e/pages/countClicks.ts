import type { Page } from '@playwright/test'

/** Starts counting clicks, and returns a function that reads the count. */
export async function countClicks(page: Page): Promise<() => Promise<number>> {
  await page.evaluate(() => {
    let clicks = 0
    window.addEventListener(
      'pointerdown',
      () => (document.documentElement.dataset['clicks'] = String(++clicks)),
      true,
    )
  })
  return () => page.evaluate(() => Number(document.documentElement.dataset['clicks'] ?? 0))
}
