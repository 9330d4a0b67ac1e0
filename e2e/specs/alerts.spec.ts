// Alert rules, the alert count in the header, and muting.
import { expect, test } from '../fixtures/cluster.ts'

test(
  'a rule raises an alert, and muting the alert removes it from the count in the header',
  { tag: '@core' },
  async ({ cluster }) => {
    const screen = await cluster.open('automation/alerts')
    const { page } = screen
    await screen.button('New alert rule…').click()
    const dialog = page.getByRole('dialog')
    await dialog.getByLabel('Name').fill('Any memory')
    await dialog.getByRole('combobox', { name: 'When' }).click()
    await page.getByRole('option', { name: 'Node memory usage' }).click()
    await dialog.getByLabel('Threshold').fill('1')
    await dialog.getByLabel('Minimum duration').fill('0')
    await dialog.getByRole('button', { name: 'Save rule' }).click()
    await expect(screen.main.getByRole('list', { name: 'Rules' })).toContainText(/Any memory.*1 ?%/)

    await screen.go('Nodes')
    const bell = page.getByRole('button', { name: /^\d+ problems?$/ })
    await bell.click()
    await expect(page.getByRole('dialog', { name: /problem/ })).toContainText(/node1.*\d ?%/)
    await screen.go('Overview')
    await screen.button('Mute all…').click()
    await page.getByRole('menuitem', { name: 'Mute until resolved' }).click()
    await expect(page.getByRole('button', { name: 'No problems' })).toBeVisible()
  },
)
