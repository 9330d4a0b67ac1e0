import { expect, test } from '../fixtures/swarmdeck.ts'
import { Screen } from '../pages/cluster.ts'
import { Welcome } from '../pages/welcome.ts'

const lists = [
  'nodes',
  'nodes/demo-node1',
  'services',
  'services/shop_api',
  'stacks',
  'stacks/shop',
  'apps',
  'storage',
  'backups',
  'secrets',
  'networks',
  'images',
  'automation',
]

test('every list fits the smallest window, and has a row menu', async ({ swarmdeck }) => {
  test.slow()
  const page = await swarmdeck.open()
  await page.setViewportSize({ width: 1024, height: 740 })
  const screen = await new Welcome(page).openDemo()
  const menu = page.getByRole('menu')
  for (const route of lists) {
    await screen.goTo(route)
    const grid = screen.main.getByRole('grid').first()
    const row = grid.getByRole('row').nth(1)
    await expect(row.getByRole('button', { name: /^Actions for / }), route).toBeVisible({ timeout: 90_000 })
    const overflow = await grid.evaluate(({ parentElement: box }) => box!.scrollWidth - box!.clientWidth)
    expect.soft(overflow, `${route} scrolls sideways`).toBe(0)
    const toolbar = screen.title.locator('..')
    expect
      .soft(await toolbar.evaluate((box) => box.scrollWidth - box.clientWidth), `toolbar of ${route}`)
      .toBe(0)

    await row.click({ button: 'right', position: { x: 4, y: 10 } })
    await expect(menu, route).toBeInViewport({ ratio: 1 })
    await page.keyboard.press('Escape')
    await expect(menu).toBeHidden()
    await expect(row).toBeFocused()
  }
})

test('a row menu opens at the pointer or from the keyboard, instead of the system menu', async ({
  desktop,
}) => {
  const app = await desktop.launch({ args: ['--demo'] })
  const page = await desktop.open()
  const screen = await Screen.ofOverview(page)
  await app.evaluate(({ Menu }) => {
    Menu.prototype.popup = function (this: Electron.Menu) {
      process.env['SYSTEM_MENUS'] =
        (process.env['SYSTEM_MENUS'] ?? '') + this.items.map(({ label }) => label).join()
    }
  })
  const systemMenus = () => app.evaluate(() => process.env['SYSTEM_MENUS'])
  await screen.goTo('services')
  const row = screen.main
    .getByRole('row')
    .filter({ has: page.getByRole('button', { name: 'Actions for shop_api' }) })
  const menu = page.getByRole('menu', { name: 'Actions for shop_api' })

  const name = (await row.getByRole('link').first().boundingBox())!
  await page.mouse.click(name.x + 10, name.y + 5, { button: 'right' })
  await expect.poll(async () => Math.abs((await menu.boundingBox())!.x - name.x - 10)).toBeLessThan(3)
  await page.keyboard.press('Escape')

  for (const key of ['Shift+F10', 'ContextMenu']) {
    await expect(row).toBeFocused()
    await page.keyboard.press(key)
    await expect(menu.getByRole('menuitem').first()).toBeFocused()
    await page.keyboard.press('Escape')
  }

  const image = row.locator('[data-column="image"]')
  await image.selectText()
  await image.getByText('api').first().click({ button: 'right' })
  await expect.poll(systemMenus).toBe('Copy')
  await expect(menu).toBeHidden()

  await row.getByRole('button', { name: 'Actions for shop_api' }).click()
  await menu.getByRole('menuitem', { name: 'Scale…' }).click()
  await expect(screen.dialog).toContainText('Scale shop_api')
  await page.keyboard.press('Escape')
  await expect(row.getByRole('button', { name: 'Actions for shop_api' })).toBeFocused()
})
