// A double click, or Enter pressed twice, acts once.
import type { Locator } from '@playwright/test'
import { expect, test } from '../fixtures/cluster.ts'

/** Clicks twice at the control's position, whatever the first click puts there. */
async function doubleClick(control: Locator, between: () => Promise<void> = async () => {}): Promise<void> {
  const { mouse } = control.page()
  await control.click()
  await between()
  await mouse.down({ clickCount: 2 })
  await mouse.up({ clickCount: 2 })
}

/** Counts the submits that reach the page. */
async function countSubmits(control: Locator): Promise<() => Promise<string | null>> {
  await control.evaluate(() => {
    let count = 0
    document.addEventListener('submit', () => (document.body.dataset['submits'] = String(++count)), true)
  })
  return () => control.page().locator('body').getAttribute('data-submits')
}

test('a double click creates one rule, and does not confirm its removal', async ({ demo }) => {
  const { page, dialog, main } = demo
  await demo.goTo('automation')
  await main.getByRole('button', { name: 'New rule' }).first().dblclick()
  await page.getByRole('menuitem', { name: 'Restart a service' }).dblclick()
  await dialog.getByRole('combobox', { name: 'Service' }).click()
  await page.getByRole('option', { name: 'shop_cache' }).click()
  await dialog.getByRole('button', { name: 'Next' }).dblclick()
  await dialog.getByLabel('Schedule', { exact: true }).fill('weekdays at 8')
  await expect(dialog.getByText(/^Next: .*08:00/)).toBeVisible()
  const getSubmits = await countSubmits(dialog)
  await dialog.getByRole('button', { name: 'Create rule' }).dblclick()
  await expect(dialog).toBeHidden()
  expect(await getSubmits()).toBe('1')

  const row = main.getByRole('row', { name: /^Active Restart shop_cache/ })
  await row.getByText(/^Restart /).click()
  await demo.button('Edit…').click()
  const confirm = dialog.getByRole('button', { name: 'Remove rule and history' })
  await doubleClick(dialog.getByRole('button', { name: 'Remove rule' }), () => expect(confirm).toBeVisible())
  await confirm.click({ timeout: 5000 })
  await expect(row).toBeHidden()
})

test('a dialog stays open under the second click, and a stepper counts both', async ({ demo }) => {
  const { dialog } = demo
  await demo.goTo('services/shop_cache')
  await doubleClick(demo.button('Scale…'), () => expect(dialog).toBeVisible())
  const replicas = dialog.getByRole('textbox', { name: 'Replicas' })
  await replicas.fill('3')
  await dialog.locator('[data-direction="up"]').dblclick({ timeout: 5000 })
  await expect(replicas).toHaveValue('5')
  await dialog.getByRole('button', { name: 'Cancel' }).click()

  await demo.goTo('services/shop_web/logs')
  await demo.main.getByRole('textbox', { name: 'Search in these lines' }).fill('e')
  await demo.button('Next match').dblclick()
  await expect(demo.main.getByRole('status').filter({ hasText: /^2 of / })).toBeVisible()
})

test('Enter pressed twice submits once, and a failed submit can be repeated', async ({ demo }) => {
  const { page, dialog } = demo
  await demo.goTo('stacks/auth')
  await demo.button('More actions for auth').click()
  await page.getByRole('menuitem', { name: 'Duplicate…' }).click()
  await dialog.getByRole('textbox', { name: 'Name' }).fill('auth')
  const getSubmits = await countSubmits(dialog)
  // The presses carry their own times, so that a busy computer cannot lengthen the pause between them.
  const session = await page.context().newCDPSession(page)
  const start = Date.now()
  const pressEnter = async (afterMs: number) => {
    const key = { key: 'Enter', windowsVirtualKeyCode: 13, timestamp: (start + afterMs) / 1000 }
    await session.send('Input.dispatchKeyEvent', { ...key, type: 'keyDown', text: '\r' })
    await session.send('Input.dispatchKeyEvent', { ...key, type: 'keyUp' })
    await expect(dialog).toContainText('already exists')
  }
  await pressEnter(0)
  await pressEnter(150)
  expect(await getSubmits()).toBe('1')
  await pressEnter(700)
  expect(await getSubmits()).toBe('2')
})
