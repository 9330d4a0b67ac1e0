// Measures how much of a small window the content gets. In the demo, shop_search and its stack are degraded.
import { expect, test } from '../fixtures/cluster.ts'
import { Logs } from '../pages/logs.ts'

const WINDOW = { width: 1024, height: 740 }
const MIN_LOG_SHARE = 0.6
/** Allows for fractional pixels. */
const WHOLE = { ratio: 0.98 }

test('content gets the space in a small window', async ({ faultyDemo: demo }) => {
  await demo.page.setViewportSize(WINDOW)

  for (const route of [
    'services/shop_search/logs',
    'services/shop_api/tasks/1',
    'stacks/shop/logs',
    'apps/shop_web/logs',
    'nodes/demo-node4?tab=logs',
    'logs?service=shop_api&service=shop_web',
  ]) {
    await demo.goTo(route)
    const { lines } = new Logs(demo.page)
    await expect(lines).toBeInViewport(WHOLE)
    const height = (await lines.boundingBox())?.height ?? 0
    expect.soft(height / WINDOW.height, route).toBeGreaterThanOrEqual(MIN_LOG_SHARE)
  }

  await test.step('a degraded service shows three tasks, also with its details open', async () => {
    await demo.goTo('services/shop_search')
    const thirdTask = demo.table('Tasks of shop_search').rows.nth(2)
    const dockerError = demo.main.getByText('no suitable node')
    await expect(thirdTask).toBeInViewport(WHOLE)
    await expect(dockerError).toHaveCount(0)
    await demo.button('Show details').click()
    await expect(dockerError).toHaveCount(1)
    await expect(thirdTask).toBeInViewport(WHOLE)
  })

  for (const route of ['services', 'stacks/shop']) {
    await demo.goTo(route)
    const row = demo.main.getByRole('row').filter({ hasText: 'shop_search' })
    await expect(row.getByRole('link', { name: 'Why?' })).toBeInViewport(WHOLE)
  }
})

test('a small window shows each rule’s last run', async ({ demo }) => {
  await demo.page.setViewportSize(WINDOW)
  await demo.goTo('automation')
  await expect(demo.main.getByRole('columnheader', { name: 'Last run' })).toBeInViewport(WHOLE)
})
