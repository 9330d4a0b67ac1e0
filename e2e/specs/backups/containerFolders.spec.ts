// Backs up and restores the folders of standalone containers.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/cluster.ts'
import { trustHosts } from '../../fixtures/connect.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

const slow = { timeout: 120_000 }

test(
  'the folders of standalone containers are saved on request, and restored',
  { tag: '@lab' },
  async ({ cluster, lab, swarmdeck }) => {
    test.setTimeout(600_000)
    trustHosts(swarmdeck, lab, 'node2', 'node3')
    const folder = join(swarmdeck.home, 'backups')
    mkdirSync(folder)
    const onNode = (script: string) => lab.exec('node2', 'sh', '-ec', script)
    await onNode(`mkdir -p /opt/blog/uploads /opt/blog/theme; cd /opt/blog; echo old >uploads/photo; touch web.conf
    docker run -d --name blog-web-1 -v $PWD/uploads:/uploads -v $PWD/theme:/theme:ro -v $PWD/web.conf:/web.conf \\
      -v /var/run/docker.sock:/docker.sock registry.lab:5000/web:1.0
    docker run -d --name blog-db-1 -l swarmdeck.backup=postgres -v blog_dbdata:/data registry.lab:5000/web:1.0
    docker cp uploads/photo blog-db-1:/data`)
    try {
      const screen = await cluster.open('backups')
      const dialog = new ActionDialog(screen.page)
      const row = screen.main.getByRole('row', { name: /\/opt\/blog\/uploads/ })
      await expect(row).toContainText('No backup', slow)
      await expect(screen.main).not.toContainText(/theme|web\.conf|docker\.sock/)
      await screen.goTo('backups?open=setup')
      await dialog.field('Folder').fill(folder)
      for (const label of ['Passphrase', 'Repeat the passphrase'])
        await dialog.root.getByLabel(label, { exact: true }).fill('correct horse battery staple')
      await expect(dialog.root).toContainText('not included: /opt/blog/uploads', slow)
      await expect(dialog.root).toContainText('blog-db-1 will be paused while its volume is copied')
      const include = dialog.root.getByRole('checkbox', { name: /standalone containers/ })
      await include.check()
      await expect(dialog.root).not.toContainText('not included', slow)
      await include.uncheck()
      await dialog.button('Start backups').click()
      await screen.operations.expectDone('Backing up all data', slow.timeout)
      await expect(screen.main).toContainText('No backup: /opt/blog/uploads', slow)

      await screen.button('Add host folders').click()
      await expect(screen.main).toContainText('will back up this data on its next run', slow)
      await screen.button('Back up all…').click()
      await include.check(slow)
      await expect(dialog.root).toContainText('1 host path', slow)
      await dialog.confirm('Back up all data')
      await expect(row).toContainText('Backed up', slow)

      const restore = row.getByRole('button', { name: 'Restore /opt/blog/uploads' })
      await restore.click()
      await expect(dialog.root).toContainText('Stop the container first', slow)
      await dialog.button('Cancel').click()
      await onNode('docker stop -t 0 blog-web-1; echo new >/opt/blog/uploads/photo')
      await restore.click()
      await dialog.typedName.fill('/opt/blog/uploads', slow)
      await dialog.button('Restore in place').click()
      await screen.operations.expectDone('Restoring /opt/blog/uploads', slow.timeout)
      expect(
        await onNode('docker start blog-web-1; docker exec blog-web-1 busybox cat /uploads/photo'),
      ).toMatch(/old\s*$/)
    } finally {
      await onNode('docker rm -f blog-web-1 blog-db-1; docker volume rm blog_dbdata; rm -r /opt/blog')
    }
  },
)
