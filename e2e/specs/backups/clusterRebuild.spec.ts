// Restores a cluster using only its S3 backups and a passphrase. Then restores the data of a lost node.
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { trustHosts } from '../../fixtures/connect.ts'
import { waitUntilRunning } from '../../fixtures/docker.ts'
import type { NodeName } from '../../fixtures/lab.ts'
import { enterS3Destination, expect, test } from '../../fixtures/s3.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { Cluster } from '../../pages/cluster.ts'

const PASSPHRASE = 'correct horse battery staple'
const SECRET = 'first line\nsecond line'
const MAX_CLICKS = 6
/** Deriving the encryption key from the passphrase is slow when other tests keep the CPU busy. */
const slow = { timeout: 240_000 }

const deployScript = `printf old | docker secret create api_key -
docker stack deploy -c - shop <<EOF
version: '3.8'
services:
  files:
    image: registry.lab:5000/web:1.0
    stop_grace_period: 1s
    volumes: ['uploads:/data']
    secrets: [api_key]
    deploy: { placement: { constraints: [node.hostname==node2] } }
volumes: { uploads: {} }
secrets: { api_key: { external: true } }
EOF`

test(
  'restores a cluster in at most six clicks, and then a lost node',
  { tag: '@lab' },
  async ({ cluster, docker, lab, s3, swarmdeck }) => {
    test.setTimeout(900_000)
    trustHosts(swarmdeck, lab, 'node2', 'node3')
    const inTask = (node: NodeName, script: string) =>
      lab.exec(node, 'sh', '-c', `docker exec $(docker ps -qf name=shop_files) sh -c '${script}'`)
    const readChecksum = (node: NodeName) => inTask(node, 'sha256sum /data/photo')
    await lab.exec('node1', 'sh', '-ec', deployScript)
    await waitUntilRunning(docker, 'shop_files')
    await inTask('node2', 'head -c 1000000 /dev/urandom > /data/photo')
    const checksum = await readChecksum('node2')

    await test.step('back up everything', async () => {
      const screen = await cluster.open('backups')
      const dialog = new ActionDialog(screen.page)
      await screen.goTo('backups?open=backUpAll')
      await enterS3Destination(dialog, s3)
      await dialog.root.getByRole('switch', { name: /^Encrypt backups/ }).press('Space')
      for (const label of ['Passphrase', 'Repeat the passphrase'])
        await dialog.root.getByLabel(label, { exact: true }).fill(PASSPHRASE)
      await dialog.button('Add destination').click()
      await dialog.root.getByText('Details', { exact: true }).click(slow)
      await dialog.root.getByRole('checkbox', { name: 'Include secret values' }).uncheck()
      await dialog.confirm('Back up all data')
      await screen.operations.expectDone('Backing up', slow.timeout)
    })

    await test.step('lose the services, their data and the data folder of Swarmdeck', async () => {
      await swarmdeck.restart()
      for (const name of readdirSync(swarmdeck.data)) rmSync(join(swarmdeck.data, name), { recursive: true })
      await docker.clean()
      await expect(() => docker('node2', 'volume', 'rm', 'shop_uploads')).toPass(slow)
    })

    const id = await swarmdeck.save({ name: 'new', endpoint: lab.ssh() })
    const screen = await new Cluster(swarmdeck, id).open()
    const { page } = screen
    const dialog = new ActionDialog(page)

    await test.step('restore the cluster', async () => {
      const clicks = await page.evaluateHandle(() => {
        const counter = { count: 0 }
        addEventListener('pointerdown', () => (counter.count += 1), true)
        return counter
      })
      await screen.button('Restore a cluster…').click()
      await enterS3Destination(dialog, s3)
      const passphrase = dialog.root.getByLabel('Passphrase', { exact: true })
      await passphrase.fill('a wrong passphrase')
      await dialog.button('Find backups').click()
      await expect(dialog.root).toContainText('does not decrypt', slow)
      await passphrase.fill(PASSPHRASE)
      await dialog.button('Find backups').click()
      await expect(dialog.root.getByRole('combobox', { name: 'Restore node2 to' })).toHaveValue(
        /^node2/,
        slow,
      )
      await expect(dialog.consequences.first()).toBeVisible(slow)
      await expect(dialog.button('Restore')).toBeDisabled()
      await dialog.field('api_key').fill(SECRET)
      await dialog.confirm('Restore')
      await screen.operations.expectDone('Restoring the cluster', slow.timeout)

      expect((await clicks.jsonValue()).count).toBeLessThanOrEqual(MAX_CLICKS)
      expect(await readChecksum('node2')).toBe(checksum)
      expect(await inTask('node2', 'cat /run/secrets/api_key')).toBe(SECRET)
      expect(swarmdeck.log()).not.toContain('second line')
    })

    await test.step('restore a lost node', async () => {
      await lab.cut('node2')
      await screen.goTo('services/shop_files')
      await expect(screen.button('Restore everything…')).toBeVisible(slow)
      await screen.goTo('nodes/node2')
      await screen.button('Restore everything from node2…').click()
      await dialog.root.getByRole('combobox', { name: 'Restore node2 to' }).click(slow)
      await page.getByRole('option', { name: /^node1/ }).click()
      await expect(dialog.button('Restore')).toBeEnabled(slow)
      await dialog.confirm('Restore')
      await screen.operations.expectDone('Restoring everything from node2', slow.timeout)
      expect(await readChecksum('node1')).toBe(checksum)
    })
  },
)
