// Sets up incremental backups to a real S3 server, and gets one file back.
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { canStartLabS3, startLabS3, type LabS3 } from '#testing/backups/labS3.ts'
import { expect, test as base } from '../../fixtures/cluster.ts'
import { trustHosts } from '../../fixtures/connect.ts'
import { waitUntilRunning } from '../../fixtures/docker.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

const test = base.extend<{ s3: LabS3 }>({
  s3: [
    async ({ lab }, provide, info) => {
      info.skip(!canStartLabS3, 'needs micromamba')
      const server = await startLabS3(lab.folder)
      await provide(server)
      await server.stop()
    },
    { timeout: 10 * 60_000 },
  ],
})
test.use({ acceptDownloads: true })

const slow = { timeout: 300_000 }

test(
  'downloads a deleted file from an incremental backup',
  { tag: '@lab' },
  async ({ cluster, docker, lab, s3, swarmdeck }) => {
    test.setTimeout(720_000)
    trustHosts(swarmdeck, lab, 'node2', 'node3')
    const options = ['--mount', 'source=uploads,target=/data', '--constraint', 'node.hostname==node1']
    await docker.run('files', 'registry.lab:5000/web:1.0', ...options)
    await waitUntilRunning(docker, 'files')
    const inVolume = (script: string) =>
      lab.exec('node1', 'sh', '-ec', `cd /var/lib/docker/volumes/uploads/_data; ${script}`)
    const checksum =
      await inVolume(`mkdir -p photos/2026 invoices; echo hello >notes.txt; ln -s notes.txt latest
    head -c 5M /dev/urandom | tee 'photos/2026/my cat.jpg' | sha256sum`)

    const screen = await cluster.open('backups')
    const { page } = screen
    const dialog = new ActionDialog(page)
    await screen.button('Set up backups…').click()
    await dialog.root.getByText('S3 storage').click()
    await dialog.field('Address').fill(s3.place.url)
    await dialog.field('Bucket').fill(s3.place.bucket)
    await dialog.field('Access key').fill(s3.place.accessKey)
    await dialog.root.getByLabel('Secret key', { exact: true }).fill(s3.secretKey)
    await expect(dialog.root.getByRole('checkbox', { name: /^Incremental backups/ })).toBeChecked()
    for (const label of ['Passphrase', 'Repeat the passphrase'])
      await dialog.root.getByLabel(label, { exact: true }).fill('correct horse battery staple')
    await dialog.button('Start backups').click()
    await expect(screen.region('Backup status')).toContainText(/Backed up .*Restore tested/, slow)
    await inVolume('rm -r photos')

    await screen.main.getByRole('row', { name: /Backed up uploads/ }).click({ button: 'right' })
    await page.getByRole('menuitem', { name: 'Browse files…' }).click()
    const files = screen.table('Files in the backup')
    await expect(files.row('photos')).toBeVisible(slow)
    await files.row('photos').click()
    await expect(files.row('2026')).toBeFocused(slow)
    await page.keyboard.press('Enter')
    await expect(files.row('my cat.jpg')).toContainText('5 MiB', slow)
    const [download] = await Promise.all([
      page.waitForEvent('download', slow),
      dialog.button('Download my cat.jpg').click(),
    ])
    expect(download.suggestedFilename()).toBe('my cat.jpg')
    expect(checksum).toContain(hash('sha256', readFileSync(await download.path())))
    await dialog.button('All files').click()
    await expect(files.row('notes.txt')).toBeVisible()
  },
)
