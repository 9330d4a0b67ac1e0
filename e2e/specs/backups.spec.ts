// Backups: a destination is chosen on the way to the first one, the copy is listed, tested and restored.
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { hasS3Server, type S3Server, startS3Server } from '../../src/testing/backups/s3Fixture.ts'
import { test as base, expect } from '../fixtures/cluster.ts'
import { runs } from '../fixtures/docker.ts'
import { ActionDialog } from '../pages/actionDialog.ts'

const test = base.extend<{ s3: S3Server }>({
  s3: [
    async ({}, provide, info) => {
      info.skip(!hasS3Server, 'needs SeaweedFS: install micromamba or set SEAWEEDFS_PATH')
      const server = await startS3Server()
      await provide(server)
      await server.stop()
    },
    // The first run installs SeaweedFS.
    { timeout: 10 * 60_000 },
  ],
})

test.describe(() => {
  // The lab has no PostgreSQL image.
  test.use({ demoOnly: true })

  test(
    'a database is backed up to a folder and restored',
    { tag: '@demo' },
    async ({ cluster, docker, swarmdeck }) => {
      const folder = join(swarmdeck.home, 'backups')
      mkdirSync(folder)
      const mount = 'type=volume,source=shop_db-data,target=/var/lib/postgresql/data'
      await docker.run('shop_db', 'postgres:17', '--mount', mount, '--constraint', 'node.hostname==node1')
      const screen = await cluster.open()
      await expect(screen.region('Needs attention')).toContainText('Data of shop_db has no backup')
      await screen.main.getByRole('link', { name: 'Show backups' }).click()
      await expect(screen.main.getByRole('row', { name: /No backup shop_db/ })).toContainText('is on node1')
      await screen.button('Back up shop_db').click()

      const dialog = screen.page.getByRole('dialog')
      await dialog.getByRole('textbox', { name: 'Name' }).fill('disk')
      const path = dialog.getByRole('textbox', { name: 'Folder' })
      await path.fill(join(folder, 'missing'))
      await dialog.getByRole('button', { name: 'Add destination' }).click()
      await expect(dialog).toContainText('does not exist')
      await path.fill(folder)
      await dialog.getByRole('button', { name: 'Add destination' }).click()
      await expect(dialog).toContainText('1 database is dumped')
      await dialog.getByRole('button', { name: 'Back up shop_db' }).click()

      const row = screen.main.getByRole('row', { name: /Backed up shop_db/ })
      await expect(row).toContainText('disk')
      expect(readdirSync(join(folder, 'lab', 'shop_db'))).toEqual([
        expect.stringMatching(/Z-\w+\.json$/),
        expect.stringMatching(/Z-\w+\.sql\.zst$/),
      ])

      await row.getByRole('button', { name: 'Restore shop_db' }).click()
      await expect(dialog).toContainText('This backup has never been restored')
      await dialog.getByRole('textbox', { name: 'Name' }).fill('shop_db-again')
      await expect(dialog).toContainText('loaded into the new volume shop_db-again on node1')
      await dialog.getByRole('button', { name: 'Restore into new volume' }).click()
      await screen.main.getByRole('link', { name: 'Volumes', exact: true }).click()
      await expect(screen.main.getByRole('row', { name: /shop_db-again/ })).toBeVisible({ timeout: 30_000 })
    },
  )
})

test(
  'an encrypted backup to S3 restores the same data',
  { tag: '@smoke' },
  async ({ cluster, docker, lab, s3 }) => {
    // Deriving the key and encrypting take minutes when other tests keep the processors busy.
    test.setTimeout(720_000)
    const mount = 'type=volume,source=uploads,target=/data'
    await docker.run(
      'files',
      'registry.lab:5000/web:1.0',
      '--mount',
      mount,
      '--constraint',
      'node.hostname==node1',
    )
    await runs(docker, 'files')
    const inVolume = async (volume: string, script: string): Promise<string> => {
      const path = await docker('node1', 'volume', 'inspect', '--format', '{{.Mountpoint}}', volume)
      return await lab.exec('node1', 'sh', '-ec', `cd ${path}; ${script}`)
    }
    const checksums = (volume: string) => inVolume(volume, 'find . -type f -exec sha256sum {} + | sort')
    // Large enough for a multipart upload.
    await inVolume('uploads', 'mkdir photos; head -c 40M /dev/urandom > photos/large; echo hello > note')
    const original = await checksums('uploads')
    expect(original).toContain('./photos/large')

    const screen = await cluster.open('storage/+backups')
    const dialog = new ActionDialog(screen.page)
    await screen.button('Back up uploads').click()
    await dialog.root.getByText('S3 storage').click()
    await dialog.field('Name').fill('offsite')
    await dialog.field('Address').fill(s3.place.url)
    await dialog.field('Bucket').fill(s3.place.bucket)
    await dialog.field('Access key').fill(s3.place.accessKey)
    await dialog.root.getByLabel('Secret key', { exact: true }).fill(s3.secretKey)
    await dialog.root.getByRole('switch', { name: /^Encrypt backups/ }).press('Space')
    await dialog.root.getByLabel('Passphrase', { exact: true }).fill('correct horse battery staple')
    await dialog.root
      .getByLabel('Repeat the passphrase', { exact: true })
      .fill('correct horse battery staple')
    await dialog.verb('Add destination').click()
    await dialog.confirm('Back up uploads')
    const row = screen.main.getByRole('row', { name: /Backed up uploads/ })
    await expect(row).toContainText('offsite', { timeout: 300_000 })

    const keys = (await s3.client.listObjects())?.map(({ Key }) => Key) ?? []
    const archive = keys.find((key) => key.endsWith('.tar.zst.age'))
    expect(archive, keys.join(', ')).toBeDefined()
    const stored = Buffer.from((await s3.client.getObjectArrayBuffer(archive ?? '')) ?? new ArrayBuffer(0))
    expect(stored.toString('latin1', 0, 21)).toBe('age-encryption.org/v1')

    // The restore must come from the backup, not from the volume.
    await inVolume('uploads', 'rm -r photos note')
    await row.getByRole('button', { name: 'Restore uploads' }).click()
    await dialog.field('Name').fill('uploads-restored')
    await expect(dialog.root).toContainText('new volume uploads-restored on node1')
    await dialog.confirm('Restore into new volume')
    await expect(screen.operations.item('Restoring uploads')).toContainText('done', { timeout: 300_000 })
    expect(await checksums('uploads-restored')).toBe(original)
  },
)
