import { expect, test } from '../fixtures/cluster.ts'

test('every place shows the same number of problems, before and after muting', async ({ demo }) => {
  const { page } = demo
  const rows = demo.main.getByRole('list', { name: 'Current problems' }).getByRole('listitem')
  const bell = page.getByRole('button', { name: /^\d+ problems?$/ })
  const badge = page.getByRole('link', { name: /^Demo swarm \(demo\):/ })
  const expectEverywhere = async (count: number) => {
    const text = `${count} problems`
    await expect(rows).toHaveCount(count)
    await expect(demo.title).toHaveText(text)
    await expect(page.getByRole('link', { name: 'Overview', exact: true })).toHaveText(`Overview${count}`)
    await expect(page.getByRole('region', { name: 'Operations', exact: true })).toContainText(text)
    await expect(bell).toHaveText(String(count))
    await bell.click()
    await expect(demo.dialog.getByRole('listitem')).toHaveCount(count)
    await page.evaluate(() => (location.hash = '/'))
    await expect(demo.main).toContainText(`${text}: `)
    await expect(badge).toHaveText(new RegExp(`: ${text}: .*\\D${count}$`))
    await badge.click()
  }

  // Opening Automation runs the demo's rules, one of which fails.
  await demo.goTo('automation')
  await expect(demo.main).toContainText('Clear expired sessions')
  await demo.goTo('overview')
  const failedRule = rows.filter({ hasText: 'Clear expired sessions' })
  await expect(failedRule).toHaveCount(1)
  const count = await rows.count()
  await expectEverywhere(count)

  await bell.click()
  await demo.dialog.getByRole('button', { name: /^More actions: shop_search/ }).click()
  await page.getByRole('menuitem', { name: 'Mute until resolved' }).click()
  await bell.click()
  await expectEverywhere(count - 1)

  await demo.main.getByRole('button', { name: '1 muted' }).click()
  await demo.main.getByRole('button', { name: /^More actions: shop_search/ }).click()
  await page.getByRole('menuitem', { name: 'Unmute' }).click()
  await expectEverywhere(count)
})
