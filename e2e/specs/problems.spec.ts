import { expect, test } from '../fixtures/cluster.ts'

test('Overview, the bell and the cluster list count the same problems, before and after muting', async ({
  faultyDemo: demo,
}) => {
  const { page } = demo
  const rows = demo.main.getByRole('list', { name: 'Current problems' }).getByRole('listitem')
  const bell = page.getByRole('button', { name: /^\d+ problems?$/ })
  const badge = page.getByRole('link', { name: /^Demo swarm \(demo\):/ })
  const expectSoon = expect.configure({ timeout: 5000 })
  const compareCounts = async (searchRows: number) => {
    await demo.goTo('overview')
    await expectSoon(rows.filter({ hasText: '4789' })).toHaveCount(1)
    await expectSoon(rows.filter({ hasText: 'shop_search' })).toHaveCount(searchRows)
    const count = await rows.count()
    const text = count === 1 ? '1 problem' : `${count} problems`
    await expectSoon(demo.title).toHaveText(text)
    await expectSoon(bell).toHaveText('')
    await demo.goTo('stacks')
    await expectSoon(bell).toHaveText(String(count))
    await bell.click()
    await expectSoon(demo.dialog.getByRole('listitem')).toHaveCount(count)
    await page.evaluate(() => (location.hash = '/'))
    await expectSoon(demo.main).toContainText(`${text}: `)
    await expectSoon(badge).toHaveText(new RegExp(`: ${text}: .*\\D${count}$`))
    await badge.click()
  }
  // Some of the demo's problems come and go, so a comparison may have to start again.
  const expectOneCount = ({ isMuted }: { isMuted: boolean }) =>
    expect(() => compareCounts(isMuted ? 0 : 1)).toPass({ timeout: 60_000 })

  // The network test finds a second problem.
  await demo.goTo('nodes/network-test')
  await expect(demo.main).toContainText(/Broken (for \d|just now)/)
  await expectOneCount({ isMuted: false })

  await bell.click()
  await demo.dialog.getByRole('button', { name: /^Details: shop_search/ }).click()
  await demo.dialog.getByRole('button', { name: 'Mute', exact: true }).click()
  await page.getByRole('menuitem', { name: 'Mute until resolved' }).click()
  await bell.click()
  await expectOneCount({ isMuted: true })

  await demo.main.getByRole('button', { name: '1 muted' }).click()
  await demo.main.getByRole('button', { name: /^Details: shop_search/ }).click()
  await demo.main.getByRole('button', { name: 'Muted until resolved' }).click()
  await page.getByRole('menuitem', { name: 'Unmute' }).click()
  await expectOneCount({ isMuted: false })
})
