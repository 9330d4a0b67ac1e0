// Limited tokens: a user sees only what the token allows, and the pages still work.
import { expect, test } from '../fixtures/cluster.ts'

test(
  'a developer manages one stack with a scoped token',
  { tag: ['@core', '@browser'] },
  async ({ demo: { page } }) => {
    const { origin } = new URL(page.url())
    await page.getByRole('link', { name: 'Settings' }).click()
    await page.getByRole('button', { name: 'New token' }).click()
    await page.getByLabel('Name').fill('mia')
    await page.getByRole('radiogroup', { name: 'Role' }).getByText('Operator').click()
    await page.getByRole('combobox', { name: 'Only these stacks' }).click()
    const create = page.getByRole('button', { name: 'Create token' })
    const measureForm = () => create.evaluate((button) => button.closest('form')?.offsetHeight)
    const height = await measureForm()
    await page.getByRole('option', { name: 'shop', exact: true }).click()
    await page.keyboard.press('Escape')
    // Leaving the field also adds a stack, so a change in height would move the button during a click.
    expect(await measureForm()).toBe(height)
    await create.click()
    const token = await page.getByLabel('Token', { exact: true }).innerText()
    await expect(page.getByRole('row', { name: /^mia/ })).toContainText('shop')

    const denied: string[] = []
    page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => {
        if (payload.includes('access.denied')) denied.push(String(payload))
      }),
    )
    await page.goto('about:blank')
    await page.goto(`${origin}/#token=${token}`)
    await page.getByRole('main').getByRole('link', { name: /demo/i }).first().click()
    const sidebarLinks = page.getByRole('navigation', { name: 'Cluster pages' }).getByRole('link')
    const main = page.getByRole('main')
    await expect(sidebarLinks).toHaveCount(9)
    for (const link of await sidebarLinks.all()) {
      await link.click()
      await expect(main).toHaveAttribute('data-page', (await link.getAttribute('href'))?.slice(1) ?? '')
    }
    await sidebarLinks.filter({ hasText: 'Services' }).click()
    await expect(main.getByRole('heading', { level: 1 })).toHaveText(/^Services.*stacks/)
    await expect(main.getByRole('button', { name: 'New service' })).toHaveAccessibleDescription(/token/)
    await main.getByRole('link', { name: 'shop_web', exact: true }).click()
    await main.getByRole('button', { name: /^Restart/ }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Restart shop_web' }).click()
    await expect(page.getByRole('region', { name: 'Operations' })).toContainText('Restarting shop_web')
    await page.goto(page.url().replace(/services.*/, 'nodes'))
    await expect(main).toContainText('whole cluster')
    expect(denied).toEqual([])
  },
)

test('a viewer’s pages work with masked values', { tag: '@browser' }, async ({ demo: { page } }) => {
  const { origin } = new URL(page.url())
  await page.getByRole('link', { name: 'Settings' }).click()
  await page.getByRole('button', { name: 'New token' }).click()
  await page.getByLabel('Name').fill('vera')
  await page.getByRole('radiogroup', { name: 'Role' }).getByText('Viewer').click()
  await page.getByRole('button', { name: 'Create token' }).click()
  const token = await page.getByLabel('Token', { exact: true }).innerText()
  await page.goto('about:blank')
  await page.goto(`${origin}/#token=${token}`)
  const main = page.getByRole('main')
  await main.getByRole('link', { name: /demo/i }).first().click()
  const sidebarLinks = page.getByRole('navigation', { name: 'Cluster pages' }).getByRole('link')
  await expect(sidebarLinks.first()).toBeVisible()
  for (const link of await sidebarLinks.all()) {
    await link.click()
    await expect(main).toHaveAttribute('data-page', (await link.getAttribute('href'))?.slice(1) ?? '')
    await expect(main).not.toContainText('Could not load')
  }
  await sidebarLinks.filter({ hasText: 'Apps' }).click()
  await main.getByRole('row').nth(1).getByRole('link').first().click()
  await expect(main).toContainText('Auto-deploy')
})
