// Checks that dialogs fit a small window and stay short.
import type { Locator } from '@playwright/test'
import { expect, test } from '../fixtures/cluster.ts'
import type { Screen } from '../pages/cluster.ts'
import { demoRoutes, waitUntilLoaded } from '../pages/demoRoutes.ts'
import { ActionDialog } from '../pages/actionDialog.ts'

/** A control that opens a dialog ends with an ellipsis, except for these. */
const OPENS_DIALOG = /…$|^(New (?!stack|service|app|volume|rule)\w+)$/
/** These names open a different dialog on each page. */
const GENERIC_NAME = /^(Add|Edit|Remove|Restore|Rotate|Change)…$/
/** These controls open a page, a menu or a file chooser instead. Rebalance opens nothing in a balanced cluster. */
const NO_DIALOG = /^(Mute all|Browse|Build again|Rebalance)…$/
const routes = [
  ...demoRoutes,
  'services/auth_db',
  'nodes/demo-node5',
  'secrets/secret/auth_db-password',
  'storage/auth_db-data',
  'backups?open=advanced',
  'cluster?open=advanced',
]
const dialogRoutes = ['backups?open=setup', 'nodes?add=command']

async function waitForPreview(dialog: Locator): Promise<void> {
  await expect(dialog).toBeVisible()
  // Some previews start after a delay for typing.
  await dialog.page().waitForTimeout(400)
  await expect(dialog.getByRole('status', { name: /^(Reading|Loading|Looking)/ })).toHaveCount(0, {
    timeout: 120_000,
  })
}

async function rowAction(screen: Screen, table: string, row: string, item: string): Promise<void> {
  await screen.table(table).row(row).click({ button: 'right' })
  await screen.page.getByRole('menuitem', { name: item }).click()
}

/** Opens each dialog of the current page: from its buttons, its menus, and the menu of each table's first row. */
async function visitDialogs(
  { page, main }: Screen,
  isNew: (name: string) => boolean,
  check: (name: string) => Promise<void>,
) {
  const namesOf = async (controls: Locator) =>
    (await controls.allInnerTexts())
      .map((text) => text.trim())
      .filter((name) => OPENS_DIALOG.test(name) && !NO_DIALOG.test(name))
  const enabled = { disabled: false }
  for (const name of await namesOf(main.getByRole('button', enabled))) {
    if (!isNew(name)) continue
    await main.getByRole('button', enabled).filter({ hasText: name }).first().click()
    await check(name)
  }
  const menus = main.locator('[aria-haspopup=menu]:enabled:visible:not(tbody tr:not(:first-child) *)')
  const items = page.getByRole('menuitem', enabled)
  for (const menu of await menus.all()) {
    const open = async () => {
      await menu.click()
      await expect(page.getByRole('menu')).toBeVisible()
    }
    await open()
    const names = await namesOf(items)
    await page.getByRole('menu').press('Escape')
    await expect(page.getByRole('menu')).toBeHidden()
    for (const name of names) {
      if (!isNew(name)) continue
      await open()
      await items.filter({ hasText: name }).first().click()
      await check(name)
    }
  }
}

test('every dialog shows its confirm button at 1024×740, even with Details open', async ({ demo }) => {
  test.setTimeout(1_200_000)
  const { page, dialog } = demo
  await page.setViewportSize({ width: 1024, height: 740 })
  await page.evaluate(() => localStorage.setItem('swarmdeck.details.Details', 'true'))
  const seen = new Set<string>()
  let checked = 0
  const check = async (label: string) => {
    await waitForPreview(dialog)
    // A dialog without a form has only a button that closes it.
    const lastButton = dialog
      .locator('button[type=submit]')
      .or(dialog.getByRole('button', { name: /^(Cancel|Close|Done)$/ }))
      .last()
    await lastButton.waitFor({ timeout: 120_000 })
    await expect.soft(lastButton, label).toBeInViewport({ ratio: 0.99, timeout: 5_000 })
    checked += 1
    // The first Escape may only close a dropdown.
    await expect(async () => {
      await page.keyboard.press('Escape')
      await expect(dialog).toBeHidden({ timeout: 3_000 })
    }).toPass()
  }
  for (const route of routes) {
    await demo.goTo(route)
    await waitUntilLoaded(page)
    const isNew = (name: string) => {
      const key = GENERIC_NAME.test(name) ? `${route} ${name}` : name
      const isFirst = !seen.has(key)
      seen.add(key)
      return isFirst
    }
    await visitDialogs(demo, isNew, (name) =>
      test.step(`${route}: ${name}`, () => check(`${route}: ${name}`)),
    )
  }
  for (const route of dialogRoutes) {
    await demo.goTo(route)
    await check(route)
  }

  await demo.goTo('nodes')
  await rowAction(demo, 'Nodes', 'demo-node2', 'Drain…')
  await new ActionDialog(page).confirm('Drain demo-node2')
  await demo.operations.expectDone('Draining demo-node2', 180_000)
  await rowAction(demo, 'Nodes', 'demo-node2', 'Activate')
  await check('Activate')
  expect(checked).toBeGreaterThan(60)
})

test('the ten most common dialogs have a median of at most 50 words', async ({ demo }, info) => {
  test.setTimeout(600_000)
  const { page } = demo
  const dialog = new ActionDialog(page)
  const counts: Record<string, number> = {}
  const count = async (name: string, route: string, open: () => Promise<void>) => {
    await demo.goTo(route)
    await open()
    await waitForPreview(dialog.root)
    if (name !== 'Add cluster')
      await expect(dialog.commands.or(dialog.consequences).first()).toBeAttached({ timeout: 120_000 })
    await expect(dialog.root.locator('button[type=submit]')).toBeAttached()
    const text = await dialog.root.innerText()
    counts[name] = text.trim().split(/\s+/).length
    await dialog.cancel.click()
    await expect(dialog.root).toBeHidden()
  }
  await page.setViewportSize({ width: 1024, height: 740 })

  await count('Roll back', 'services/shop_web', () => demo.button('Roll back…').click())
  await count('Restart', 'services/auth_db', () => demo.button('Restart…').click())
  await count('Scale', 'services/shop_api', async () => {
    await demo.button('Scale…').click()
    await dialog.field('Replicas').fill('5')
  })
  await count('Change image', 'services/auth_db', async () => {
    await demo.button('Change image…').click()
    await dialog.field('Image').fill('postgres:16.6-alpine')
    await expect(dialog.title).toContainText('16.6')
  })
  await count('Remove stack', 'stacks', () => rowAction(demo, 'Stacks', 'auth', 'Remove…'))
  await count('Drain, with a database', 'nodes', () => rowAction(demo, 'Nodes', 'demo-node4', 'Drain…'))
  await count('Rotate secret', 'secrets/secret/auth_db-password', async () => {
    await demo.button('Rotate…').click()
    await dialog.root.getByText('Random').click()
  })
  await count('Back up all', 'backups', () => demo.button('Back up all…').click())
  await count('Backup schedule', 'backups', async () => {
    await demo.button('Back up all…').click()
    await dialog.schedule()
  })
  await count('Add cluster', 'overview', async () => {
    await page.getByRole('button', { name: 'Add a cluster' }).click()
  })

  await info.attach('words', { body: JSON.stringify(counts, null, 2) })
  const sorted = Object.values(counts).toSorted((a, b) => a - b)
  expect(((sorted[4] ?? NaN) + (sorted[5] ?? NaN)) / 2, JSON.stringify(counts)).toBeLessThanOrEqual(50)
})
