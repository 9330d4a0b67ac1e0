import { expect, test } from '../../fixtures/cluster.ts'

test('the swarm ports can be restricted from the join panel', async ({ demo }) => {
  await demo.goTo('cluster')
  const open = demo.page
    .getByRole('region', { name: 'Join this swarm' })
    .getByRole('button', { name: 'Restrict swarm ports…' })
  await open.click()
  const allow = demo.dialog.getByRole('textbox', { name: 'Addresses to allow' })
  await allow.fill('0.0.0.0/0')
  await allow.blur()
  await expect(demo.dialog).toContainText('Enter an IP address')
  await allow.fill('192.0.2.7')
  await expect(demo.dialog).toContainText('Only the nodes and 192.0.2.7')
  await demo.dialog.getByRole('button', { name: 'Restrict ports' }).click()
  await demo.operations.expectDone('Restricting the swarm ports')
  await open.click()
  await expect(demo.dialog).toContainText('Update the swarm port rules?')
})
