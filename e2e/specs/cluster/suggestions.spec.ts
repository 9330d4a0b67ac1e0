import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

test('each suggestion can be dismissed for good', async ({ demo }) => {
  // The suggestions are open on the first visit, and closed afterward.
  await expect(demo.main.getByText(/^Swarm ports/)).toBeVisible()
  await demo.go('Services')
  const services = demo.table('Services')
  for (const name of ['shop_web', 'auth_keycloak']) await services.checkbox(name).click()
  await services.bulkAction('Scale…').click()
  const dialog = new ActionDialog(demo.page)
  await dialog.field('Replicas per service').fill('1')
  await dialog.confirm('Scale 2 services')
  await demo.operations.expectDone('Scaling shop_web to 1')
  await demo.operations.expectDone('Scaling auth_keycloak to 1')
  await demo.go('Overview')
  await demo.page.reload()

  const toggle = demo.main.getByText(/\d+ suggestions?$/)
  const list = demo.main.getByRole('list', { name: /suggestions?$/ })
  await toggle.click()
  await expect(list.getByText(/services could be spread/)).toHaveCount(1)
  await list.getByRole('button', { name: /^Dismiss: .*could be spread/ }).click()
  await expect(list).not.toContainText('could be spread')
  await demo.button('Restore 1 dismissed').click()
  await expect(list).toContainText('could be spread')
  await expect(list).toContainText('Swarm ports')
  await expect(async () => {
    if (await list.isVisible())
      await list
        .getByRole('button', { name: /^Dismiss/ })
        .first()
        .click({ timeout: 2000 })
    expect(await toggle.count()).toBe(0)
  }).toPass({ timeout: 30_000 })

  await demo.page.reload()
  await expect(demo.main.getByRole('list', { name: 'Current problems' })).toBeVisible()
  await expect(toggle).toBeHidden()
})
