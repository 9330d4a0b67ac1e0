// The demo swarm lets users try Swarmdeck without servers. It must never be mistaken for a real swarm.
import { expect, test } from '../../fixtures/connect.ts'

test('the first start offers a clearly labeled demo swarm', { tag: '@core' }, async ({ show }) => {
  const { page, welcome, connection } = await show()
  await expect(page.getByRole('heading', { level: 1, name: 'Welcome' })).toBeVisible()
  await page.getByRole('button', { name: 'Open the demo swarm' }).click()
  await connection.expectConnected()

  await expect(connection.header.getByText('Demo', { exact: true })).toBeVisible()
  await expect(
    page.getByRole('navigation', { name: 'Clusters' }).getByRole('link', { name: /\(demo\):/ }),
  ).toHaveCount(1)
  await expect(page).toHaveTitle(/\(demo\)/)
  await connection.header.getByRole('button', { name: /switch cluster/ }).click()
  // Close the menu, because it covers the navigation. Send the key to a menu item, because the menu may not
  // have focus yet.
  await page.getByRole('menuitem', { name: /Demo/ }).press('Escape')
  await expect(page.getByRole('menu')).toBeHidden()

  await page.getByRole('link', { name: /^Nodes/ }).click()
  await expect(page.getByRole('main').getByRole('row')).toHaveCount(1 + 5)
  await expect(connection.header.getByText('Demo', { exact: true })).toBeVisible()

  await welcome.show()
  await expect(welcome.page.getByRole('main').getByText('Demo', { exact: true })).toBeVisible()
  await expect(page.getByRole('button', { name: 'Open the demo swarm' })).toBeHidden()

  await page.getByRole('link', { name: 'Settings' }).click()
  await expect(page.getByRole('main').getByText('Data folder')).toBeVisible()
})
