import { expect, test } from '../../fixtures/cluster.ts'

test('a stack links to its website, and site checks can be turned off', async ({ demo }) => {
  const addresses = demo.main.getByRole('list', { name: 'Addresses' })
  await demo.goTo('stacks/shop')
  await expect(addresses.getByRole('link')).toHaveAttribute('href', 'https://shop.example.test')
  await expect(addresses).toContainText(/200 · \d+ ms/)

  await demo.goTo('cluster')
  const toggle = demo.main.getByRole('switch', { name: 'Check every minute' })
  await expect(toggle).toBeChecked()
  await toggle.press('Space')
  await expect(toggle).not.toBeChecked()
  await demo.goTo('services/shop_web')
  await expect(addresses.getByRole('listitem')).toHaveAttribute('data-state', 'skipped')
})
