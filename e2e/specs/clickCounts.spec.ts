// Counts the clicks for everyday tasks, starting at the overview. Any increase is a regression.
import type { Locator, Page } from '@playwright/test'
import { expect, test } from '../fixtures/swarmdeck.ts'
import { Operations } from '../pages/operations.ts'

test.use({ hostArgs: ['--demo'] })

/** Counts clicks. Typing and pressing Enter do not count. */
class Mouse {
  clicks = 0

  async click(target: Locator): Promise<void> {
    this.clicks += 1
    await target.click()
  }
}

test('everyday tasks stay within their click limits', { tag: '@core' }, async ({ swarmdeck }) => {
  test.slow()
  const page = await swarmdeck.open()
  const main = page.getByRole('main')
  const dialog = page.getByRole('dialog')
  const tray = page.getByRole('region', { name: 'Operations', exact: true })
  const sidebarLink = (name: string) =>
    page
      .getByRole('navigation', { name: 'Cluster pages' })
      .getByRole('link', { name: new RegExp(`^${name}`) })
  const row = (table: string, name: string) =>
    main.getByRole('grid', { name: table }).getByRole('row').filter({ hasText: name }).first()
  const button = (name: string | RegExp, within: Page | Locator = main) =>
    within.getByRole('button', { name, ...(typeof name === 'string' ? { exact: true } : {}) })

  const task = async (name: string, maxClicks: number, perform: (mouse: Mouse) => Promise<void>) =>
    await test.step(name, async () => {
      await sidebarLink('Overview').click()
      const mouse = new Mouse()
      await perform(mouse)
      expect.soft(mouse.clicks, `clicks to ${name}`).toBeLessThanOrEqual(maxClicks)
      await page.keyboard.press('Escape')
    })

  await task('fix a failing service', 2, async (mouse) => {
    await mouse.click(button('Raise memory limit…'))
    await mouse.click(button('Update shop_checkout', dialog))
    await new Operations(page).expectDone('shop_checkout', 120_000)
    await expect(main.getByRole('button', { name: /^Details: shop_checkout/ })).toBeHidden()
  })

  await task('scale a service', 2, async (mouse) => {
    await mouse.click(sidebarLink('Services'))
    await mouse.click(button(/^Scale shop_cache/))
    await dialog.getByRole('textbox', { name: 'Replicas' }).fill('4')
    await page.keyboard.press('Enter')
    await expect(tray).toContainText('Scaling shop_cache to 4')
  })

  await task('change a variable', 3, async (mouse) => {
    await mouse.click(sidebarLink('Services'))
    await mouse.click(row('Services', 'shop_checkout'))
    await mouse.click(button('Edit').or(main.getByRole('link', { name: 'Edit', exact: true })))
    await main.getByRole('textbox', { name: 'Find a setting' }).fill('LOG_LEVEL')
    await main.getByRole('textbox', { name: 'LOG_LEVEL' }).fill('debug')
    await page.keyboard.press('Control+Enter')
    await expect(tray).toContainText('Updating shop_checkout')
  })

  await task('find an error', 2, async (mouse) => {
    await mouse.click(main.getByRole('link', { name: /^Logs/ }).first())
    await mouse.click(main.getByRole('group', { name: 'Levels' }).getByRole('button', { name: /^Error/ }))
    await expect(main.getByRole('region', { name: 'Logs' })).toContainText('error')
  })

  await task('open a shell', 3, async (mouse) => {
    await mouse.click(sidebarLink('Services'))
    await mouse.click(row('Services', 'shop_api'))
    await mouse.click(button('Terminal in shop_api.1'))
    await expect(page.getByRole('group', { name: /^Terminal / })).toBeVisible()
  })

  await task('find the fullest node', 2, async (mouse) => {
    await mouse.click(sidebarLink('Nodes'))
    await mouse.click(button('Disk used'))
    // Check the sort order instead of exact values, because the demo's disk usage depends on the day of the week.
    await expect(async () => {
      const cells = await main.locator('td[data-column=diskShare]').allInnerTexts()
      const [first = NaN, ...others] = cells.map((text) => parseInt(text))
      expect(first).toBeGreaterThanOrEqual(Math.max(...others))
      expect(first).toBeGreaterThan(Math.min(...others))
    }).toPass()
  })

  await task('free space', 3, async (mouse) => {
    await mouse.click(sidebarLink('Images'))
    await mouse.click(button('Free space…'))
    await mouse.click(button(/^Free \d/, dialog))
    await expect(tray).toContainText('Freeing')
  })

  await task('deploy a template', 5, async (mouse) => {
    await mouse.click(sidebarLink('Stacks'))
    await mouse.click(button('New stack').or(main.getByRole('link', { name: 'New stack', exact: true })))
    await mouse.click(main.getByRole('link', { name: 'Uptime Kuma' }))
    await mouse.click(button('Review and deploy'))
    await mouse.click(button(/^Deploy/))
    await expect(tray).toContainText('Deploying uptime-kuma')
  })

  await task('roll back', 4, async (mouse) => {
    await mouse.click(sidebarLink('Services'))
    await mouse.click(row('Services', 'shop_web'))
    await mouse.click(button('Roll back…'))
    await mouse.click(button('Roll shop_web back', dialog))
    await expect(tray).toContainText('Rolling back shop_web')
  })

  await task('show the join command', 3, async (mouse) => {
    await mouse.click(sidebarLink('Nodes'))
    await mouse.click(button('Add a node…'))
    await mouse.click(button(/^With a join command/, dialog))
    await expect(dialog).toContainText('docker swarm join')
  })
})
