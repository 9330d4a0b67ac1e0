// Tests how the Backups page shows an unusually small backup, a missing file, backups of another swarm and
// unsupported mounts. Also tests the URL that opens the restore dialog.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { backupManifest, type BackupManifest } from '#shared/storage/backup.ts'
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

test('the page shows backups that need attention, and what to do about them', async ({
  cluster,
  docker,
  swarmdeck,
}) => {
  const folder = join(swarmdeck.home, 'backups')
  mkdirSync(folder)
  const mounts = [
    'type=volume,source=shop_db-data,target=/var/lib/postgresql/data',
    'type=bind,source=/srv/docs/{{.Task.Slot}},target=/docs',
  ]
  await docker.run(
    'shop_db',
    'postgres:17',
    ...mounts.flatMap((mount) => ['--mount', mount]),
    '--constraint',
    'node.hostname==node1',
  )
  const screen = await cluster.open('backups')
  const dialog = new ActionDialog(screen.page)
  await expect(screen.region('Mounts that cannot be backed up')).toContainText('/srv/docs')

  await screen.chooseAction('Back up…', 'shop_db')
  await dialog.field('Name').fill('disk')
  await dialog.field('Folder').fill(folder)
  const encrypt = dialog.root.getByRole('switch', { name: /^Encrypt backups/ })
  await encrypt.press('Space')
  await dialog.root.getByLabel('Passphrase', { exact: true }).fill('correct horse')
  const repeated = dialog.root.getByLabel('Repeat the passphrase', { exact: true })
  await repeated.fill('correct hose')
  await dialog.button('Add destination').click()
  await expect(dialog.root).toContainText('do not match')
  await encrypt.press('Space')
  await dialog.button('Add destination').click()
  await dialog.confirm('Back up shop_db')
  await expect(screen.main.getByRole('row', { name: /Backed up shop_db/ })).toBeVisible()

  const series = join(folder, 'lab', 'shop_db')
  const [name = ''] = readdirSync(series).filter((each) => each.endsWith('.json'))
  const newest = backupManifest.parse(JSON.parse(readFileSync(join(series, name), 'utf8')))
  const addOlder = (day: string, change: Partial<BackupManifest>): void => {
    const file = `${day}T030000Z.sql.zst`
    writeFileSync(join(series, file), readFileSync(join(series, newest.file)))
    writeFileSync(
      join(series, `${day}T030000Z.json`),
      JSON.stringify({ ...newest, file, createdAt: `${day}T03:00:00.000Z`, ...change }),
    )
  }
  addOlder('2026-01-01', { bytes: 50_000_000 })
  addOlder('2026-01-02', { swarmId: 'another' })
  await screen.goTo('overview')
  await screen.goTo('backups?restore=shop_db')
  await expect(dialog.root).toContainText('Restore shop_db')
  await screen.page.keyboard.press('Escape')
  await expect(screen.main.getByRole('row', { name: /Size dropped shop_db/ })).toBeVisible()
  await expect(screen.main.getByRole('row', { name: /Other swarm shop_db/ })).toBeVisible()

  await screen.button('Size is OK for shop_db').click()
  await expect(dialog.root).toContainText('no longer be protected')
  await dialog.button('Size is OK').click()
  await expect(screen.main.getByRole('row', { name: /Backed up shop_db/ })).toBeVisible()

  rmSync(join(series, newest.file))
  await screen.page.reload()
  const damaged = screen.main.getByRole('row', { name: /Damaged shop_db/ })
  await damaged.getByRole('button', { name: 'Actions for shop_db' }).click()
  await screen.page.getByRole('menuitem', { name: 'Remove backups…' }).click()
  await dialog.root.getByRole('checkbox', { name: /File missing/ }).check()
  await dialog.button('Remove 1 backup…').click()
  await dialog.confirm('Remove 1 backup of shop_db')
  await expect(screen.main.getByRole('row', { name: /Out of date shop_db/ })).toBeVisible()
})
