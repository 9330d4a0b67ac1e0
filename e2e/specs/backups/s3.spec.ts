// Backs up a real volume to a real S3 server.
import { enterS3Destination, expect, test } from '../../fixtures/s3.ts'
import { waitUntilRunning } from '../../fixtures/docker.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

test(
  'an encrypted backup to S3 restores the same data',
  { tag: ['@lab', '@core'] },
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
    await waitUntilRunning(docker, 'files')
    const inVolume = async (volume: string, script: string): Promise<string> => {
      const path = await docker('node1', 'volume', 'inspect', '--format', '{{.Mountpoint}}', volume)
      return await lab.exec('node1', 'sh', '-ec', `cd ${path}; ${script}`)
    }
    const checksums = (volume: string) => inVolume(volume, 'find . -type f -exec sha256sum {} + | sort')
    // Large enough for a multipart upload.
    await inVolume('uploads', 'mkdir photos; head -c 40M /dev/urandom > photos/large; echo hello > note')
    const original = await checksums('uploads')
    expect(original).toContain('./photos/large')

    const screen = await cluster.open('backups')
    const dialog = new ActionDialog(screen.page)
    await screen.chooseAction('Back up…', 'uploads')
    await enterS3Destination(dialog, s3)
    await dialog.root.getByRole('switch', { name: /^Encrypt backups/ }).press('Space')
    await dialog.root.getByLabel('Passphrase', { exact: true }).fill('correct horse battery staple')
    await dialog.root
      .getByLabel('Repeat the passphrase', { exact: true })
      .fill('correct horse battery staple')
    await dialog.button('Add destination').click()
    await dialog.confirm('Back up uploads')
    const row = screen.main.getByRole('row', { name: /Backed up uploads/ })
    await expect(screen.region('Backup status')).toContainText(/Backed up .* to offsite/, {
      timeout: 300_000,
    })

    const keys = (await s3.client.listObjects())?.map(({ Key }) => Key) ?? []
    const archive = keys.find((key) => key.endsWith('.tar.zst.age'))
    expect(archive, keys.join(', ')).toBeDefined()
    const stored = Buffer.from((await s3.client.getObjectArrayBuffer(archive ?? '')) ?? new ArrayBuffer(0))
    expect(stored.toString('latin1', 0, 21)).toBe('age-encryption.org/v1')

    // Delete the files, to prove that the restored data comes from the backup and not from the volume.
    await inVolume('uploads', 'rm -r photos note')
    await row.getByRole('button', { name: 'Restore uploads' }).click()
    await dialog.field('Name').fill('uploads-restored')
    await expect(dialog.root).toContainText(/uploads-restored.*node1/)
    await dialog.confirm('Restore into new volume')
    await screen.operations.expectDone('Restoring uploads', 300_000)
    expect(await checksums('uploads-restored')).toBe(original)
  },
)
