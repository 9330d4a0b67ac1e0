// The first backup: adding a destination, backing up and restoring.
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/cluster.ts'

test(
  'a database is backed up to a folder and restored',
  { tag: '@core' },
  async ({ cluster, docker, swarmdeck }) => {
    const folder = join(swarmdeck.home, 'backups')
    mkdirSync(folder)
    const mount = 'type=volume,source=shop_db-data,target=/var/lib/postgresql/data'
    await docker.run('shop_db', 'postgres:17', '--mount', mount, '--constraint', 'node.hostname==node1')
    const screen = await cluster.open()
    await expect(screen.main).toContainText(/no data backup for shop_db/)
    await screen.main.getByRole('link', { name: 'Show backups' }).click()
    await expect(screen.main.getByRole('row', { name: /No backup shop_db/ })).toBeVisible()
    await expect(screen.region('Backup status')).toContainText('No backups yet')
    await screen.chooseAction('Back up…', 'shop_db')

    const dialog = screen.page.getByRole('dialog')
    await dialog.getByRole('textbox', { name: 'Name' }).fill('disk')
    const path = dialog.getByRole('textbox', { name: 'Folder' })
    await path.fill(join(folder, 'missing'))
    await dialog.getByRole('button', { name: 'Add destination' }).click()
    await expect(dialog).toContainText('does not exist')
    await path.fill(folder)
    await dialog.getByRole('button', { name: 'Add destination' }).click()
    await expect(dialog).toContainText('1 database')
    await dialog.getByRole('button', { name: 'Back up shop_db' }).click()

    const row = screen.main.getByRole('row', { name: /Backed up shop_db/ })
    await expect(screen.region('Backup status')).toContainText(/Backed up .* to disk/)
    expect(readdirSync(join(folder, 'lab', 'shop_db'))).toEqual([
      expect.stringMatching(/Z-\w+\.json$/),
      expect.stringMatching(/Z-\w+\.sql\.zst$/),
    ])

    await row.getByRole('button', { name: 'Restore shop_db' }).click()
    await expect(dialog).toContainText('Not tested')
    await dialog.getByRole('textbox', { name: 'Name' }).fill('shop_db-again')
    await expect(dialog).toContainText(/shop_db-again.*node1/)
    await dialog.getByRole('button', { name: 'Restore into new volume' }).click()
    await screen.page.getByRole('link', { name: 'Storage', exact: true }).click()
    await expect(screen.main.getByRole('row', { name: /shop_db-again/ })).toBeVisible({ timeout: 30_000 })
  },
)
