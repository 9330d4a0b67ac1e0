// Adding a database to an app and upgrading it, on the demo swarm.
import { expect, test } from '../fixtures/cluster.ts'

test(
  'adds a database to an app, and offers an upgrade for a new major version',
  { tag: '@core' },
  async ({ demo: screen }) => {
    const { page } = screen
    // Disable the demo's sample backup rule, because it would also cover the new database.
    await screen.goTo('automation')
    const backupRule = screen.main.getByRole('switch', { name: 'Run “Back up all data”' })
    // Dispatch the click directly. Rows are reordered while the sample rules run, so a mouse click could hit the
    // wrong rule.
    await backupRule.dispatchEvent('click')
    await expect(backupRule).not.toBeChecked()
    await screen.goTo('apps')
    await screen.table('Apps').row('shop_web').getByRole('link', { name: 'shop_web' }).click()
    const { dialog } = screen
    const panel = screen.main.getByRole('region', { name: 'Databases' })
    await panel.getByRole('button', { name: 'Add database' }).click()
    await page.getByRole('menuitem', { name: 'Add PostgreSQL…' }).click()
    const image = dialog.getByRole('combobox', { name: 'Image' })
    await image.fill('postgres:latest')
    await expect(image).toHaveAttribute('aria-invalid', 'true')
    await image.fill('postgres:17.2')
    await image.press('Tab')
    await expect(dialog).toContainText('PostgreSQL 17')
    await expect(dialog).toContainText('plain text')
    await dialog.getByRole('button', { name: 'Add PostgreSQL' }).click()

    await expect(panel).toContainText('postgresql://app:••••••@shop-web-postgres:5432/app', {
      timeout: 60_000,
    })
    await expect(panel).toContainText('shop-web-postgres has no backup rule')
    await expect(screen.main.getByRole('region', { name: 'Settings' })).toContainText('DATABASE_URL••••••')
    await panel.getByRole('link', { name: 'shop-web-postgres' }).click()
    await screen.button('Change image…').click()
    await dialog.getByRole('textbox', { name: 'Image' }).fill('postgres:18.1')
    await dialog.getByRole('button', { name: 'Upgrade…' }).click()
    await expect(page.getByRole('dialog', { name: /shop-web-postgres.*PostgreSQL 18/ })).toContainText(
      /shop_web.*stop/,
    )
  },
)
