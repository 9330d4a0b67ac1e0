// Apps on the demo swarm: new commits and canary releases.
import { expect, test } from '../fixtures/cluster.ts'

test(
  'an earlier version starts as a canary and receives traffic',
  { tag: '@core' },
  async ({ demo: screen }) => {
    const { page } = screen
    await screen.goTo('apps')
    const web = screen.table('Apps').row('shop_web')
    await expect(web).toContainText('2 pending commits')
    await web.getByRole('link', { name: 'shop_web' }).click()

    const versions = screen.main.getByRole('list', { name: 'Versions' }).getByRole('listitem')
    await expect(versions.filter({ hasText: '74a2f1c' })).toContainText('Live')
    await expect(screen.main.getByRole('log')).toContainText('npm run build')
    const earlier = versions.filter({ hasText: '0c77be2' })
    await earlier.getByRole('button', { name: 'More actions for 0c77be2' }).click()
    await page.getByRole('menuitem', { name: 'Start as canary…' }).click()
    await screen.dialog.getByRole('button', { name: 'Start canary' }).click()
    const traffic = screen.main.getByRole('region', { name: 'Traffic' })
    await expect(traffic.getByRole('region', { name: '0c77be2' })).toContainText('6/6')
    await traffic.getByRole('button', { name: /^10 ?%/ }).click()
    await expect(traffic.getByRole('region', { name: '0c77be2' })).toContainText(/10 ?%/)
    await expect(earlier).toContainText(/10 ?%/)
  },
)
