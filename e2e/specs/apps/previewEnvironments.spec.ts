// Tests branch previews and the webhook on the demo swarm.
import { expect, test } from '../../fixtures/cluster.ts'

test(
  'a branch gets a preview under its app, and the webhook shows its last delivery',
  // This test runs only in a browser, because the desktop app does not receive webhooks.
  { tag: ['@core', '@browser'] },
  async ({ demo: screen }) => {
    const { page } = screen
    await screen.goTo('apps')
    await screen.table('Apps').row('shop_web').getByRole('link', { name: 'shop_web' }).click()
    await screen.main.getByRole('button', { name: 'Preview a branch…' }).click()
    await screen.dialog.getByLabel('Branch or pull request').fill('sear')
    await page.getByRole('option', { name: 'feature/search' }).click()
    await expect(screen.dialog).toContainText('feature-search.shop.example.test')
    await screen.dialog.getByRole('button', { name: 'Create preview' }).click()
    const previews = screen.main.getByRole('list', { name: 'Previews' })
    await expect(previews).toContainText('Building')

    await screen.main.getByRole('button', { name: 'Set up the webhook' }).click()
    await screen.dialog.getByRole('button', { name: 'Turn on webhook' }).click()
    await screen.dialog.getByRole('button', { name: 'Show secret' }).click()
    const url = await screen.dialog.getByText(/\/hooks\/[\w-]+$/).innerText()
    const headers = {
      'x-gitlab-event': 'Push Hook',
      'x-gitlab-token': await screen.dialog.getByText(/^whsec_/).innerText(),
    }
    await fetch(url, { method: 'POST', headers, body: '{"project":{"path_with_namespace":"shop/web"}}' })
    await screen.dialog.getByRole('button', { name: 'Done' }).click()
    await expect(screen.main.getByRole('region', { name: 'Webhook' })).toContainText(/Push Hook.*GitLab/)

    await expect(previews.getByRole('link', { name: 'feature-search.shop.example.test' })).toBeVisible({
      timeout: 30_000,
    })
    await screen.goTo('apps')
    await expect(screen.table('Apps').row('shop_web-preview-feature-search')).toContainText('feature/search')
  },
)
