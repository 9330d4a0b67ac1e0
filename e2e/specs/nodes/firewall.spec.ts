import { expect, test } from '../../fixtures/cluster.ts'
import { AddNodeDialog } from '../../pages/addNodeDialog.ts'

test('an address that is allowed for a join is listed until it is removed', async ({ demo }) => {
  test.slow()
  await demo.goTo('cluster')
  const ports = demo.region('Swarm ports')
  await ports.getByRole('button', { name: 'Restrict ports…' }).click()
  const allow = demo.dialog.getByRole('textbox', { name: 'Addresses to allow' })
  await allow.fill('0.0.0.0/0')
  await expect(demo.dialog).toContainText('Enter an IP address')
  await allow.fill('198.51.100.0/24')
  await expect(demo.dialog).toContainText('Only the nodes and 198.51.100.0/24')
  await demo.dialog.getByRole('button', { name: 'Restrict ports' }).click()
  await expect(ports).toContainText('Restricted on all nodes', { timeout: 60_000 })

  const add = new AddNodeDialog(demo.page)
  await add.open('With a join command')
  await add.address.fill('192.0.2.7')
  await add.button('Allow address').click()
  await expect(add.root).toContainText('192.0.2.7 is allowed on 5 of 5 nodes')
  await add.button('Close').click()

  await demo.go('Cluster')
  const pending = ports.getByRole('listitem').filter({ hasText: '192.0.2.7' })
  await pending.getByRole('button', { name: 'Remove…' }).click()
  await demo.dialog.getByRole('button', { name: 'Remove address' }).click()
  await demo.operations.expectDone('Closing the swarm ports to 192.0.2.7')
  await expect(ports).toHaveText(/Restricted on all nodes198\.51\.100\.0\/24 is also allowedRemove…$/)
})
