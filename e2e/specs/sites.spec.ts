import { expect, test } from '../fixtures/cluster.ts'

test('an outage links to the activity at its time', async ({ demo }) => {
  await demo.go('Sites')
  const site = demo.table('Sites').row('git.example.test')
  await expect(site).toContainText('*.example.test, 143 days')
  await site.getByText('Up', { exact: true }).click()
  await demo.table('Outages').row('Certificate expired').getByRole('link', { name: 'Activity' }).click()
  const days = demo.main.getByRole('heading', { level: 2 })
  await expect(demo.button('Show the latest')).toBeVisible()
  await expect(demo.main.getByText('Loading activity')).toBeHidden()
  await expect(days.filter({ hasText: 'Today' })).toBeHidden()
  await demo.button('Show the latest').click()
  await expect(days.first()).toHaveText('Today')
})
