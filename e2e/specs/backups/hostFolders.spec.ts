// Backs up and restores a real host folder, without one of its subfolders.
import { execFileSync } from 'node:child_process'
import { globSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { zstdDecompressSync } from 'node:zlib'
import { expect, test } from '../../fixtures/cluster.ts'
import { trustHosts } from '../../fixtures/connect.ts'
import { waitUntilRunning } from '../../fixtures/docker.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

const slow = { timeout: 120_000 }

test(
  'a backup leaves out a subfolder, and a restore keeps it',
  { tag: '@lab' },
  async ({ cluster, docker, lab, swarmdeck }) => {
    test.setTimeout(600_000)
    trustHosts(swarmdeck, lab, 'node2', 'node3')
    const folder = join(swarmdeck.home, 'backups')
    mkdirSync(folder)
    const onNode = (script: string) =>
      lab.exec('node1', 'sh', '-ec', `mkdir -p /srv/library; cd /srv/library; ${script}`)
    await onNode('mkdir -p media config; head -c 30M /dev/urandom > media/film; echo old > config/settings')
    const flags =
      '--mount type=bind,source=/srv/library,target=/data --constraint node.hostname==node1 --stop-grace-period 1s'
    await docker.run('library', 'registry.lab:5000/web:1.0', ...flags.split(' '))
    await waitUntilRunning(docker, 'library')

    const screen = await cluster.open('backups')
    const dialog = new ActionDialog(screen.page)
    const row = screen.main.getByRole('row', { name: /\/srv\/library/ })
    await expect(row).toContainText('No backup', slow)
    await screen.goTo('backups?open=backUpAll')
    await dialog.field('Name').fill('disk')
    await dialog.field('Folder').fill(folder)
    await dialog.button('Add destination').click()
    await expect(dialog.root.getByRole('group', { name: 'Host folders' })).toContainText('30 MiB', slow)
    await dialog.button('Subfolders of /srv/library').click()
    await dialog.root.getByRole('checkbox', { name: '/srv/library/media' }).uncheck()
    await expect(dialog.root).toContainText(/not be copied: \/srv\/library\/media/, slow)
    await dialog.confirm('Back up /srv/library')
    await expect(row).toContainText('Backed up', slow)

    const [archive = ''] = globSync(join(folder, 'lab/*library/*.tar.zst'))
    const files = execFileSync('tar', ['-t'], {
      input: zstdDecompressSync(readFileSync(archive)),
      encoding: 'utf8',
    })
    expect(files).toContain('config/settings')
    expect(files).not.toContain('film')

    await onNode('echo new > config/settings')
    await row.getByRole('button', { name: 'Restore /srv/library' }).click()
    await expect(dialog.root.getByRole('radio', { name: /^In place/ })).toBeChecked()
    await dialog.typedName.fill('/srv/library', slow)
    await dialog.root.getByRole('button', { name: /^Stop library/ }).click()
    await screen.operations.expectDone('Restoring /srv/library', 240_000)
    expect(await onNode('cat config/settings; ls media')).toMatch(/^old\s+film\s*$/)
  },
)
