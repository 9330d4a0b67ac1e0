// Overview stays readable with a dead manager, a failed backup and a crashing service at once.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { trustHosts } from '../fixtures/connect.ts'
import { waitUntilRunning } from '../fixtures/docker.ts'
import { expect, test } from '../fixtures/machines.ts'
import { ActionDialog } from '../pages/actionDialog.ts'
import { setUpBackups } from '../pages/backups.ts'
import { Cluster } from '../pages/cluster.ts'

const SLOW = { timeout: 240_000 }
const IMAGE = 'registry.lab:5000/web:1.0'
const WINDOW = { width: 1024, height: 740 }

test.use({ hosts: { hosts: 3, managers: 3 } })

test(
  'the problems of an outage fit in half of the window',
  { tag: '@lab' },
  async ({ swarmdeck, machines, cli }) => {
    test.setTimeout(1_200_000)
    const deploy = (stack: string, service: object) => {
      const file = {
        version: '3.8',
        services: { app: { image: IMAGE, stop_grace_period: '1s', ...service } },
        volumes: { data: {} },
      }
      return machines.exec(
        'node1',
        'sh',
        '-c',
        `echo '${JSON.stringify(file)}' | docker stack deploy -c - ${stack}`,
      )
    }
    for (const stack of ['shop', 'notes']) {
      await deploy(stack, {
        volumes: ['data:/data'],
        deploy: { placement: { constraints: ['node.hostname==node3'] } },
      })
      await waitUntilRunning(cli, `${stack}_app`)
      await machines.exec('node3', 'sh', '-c', `echo saved >/var/lib/docker/volumes/${stack}_data/_data/file`)
    }
    trustHosts(swarmdeck, machines, 'node2', 'node3')
    const folder = join(swarmdeck.home, 'vault')
    mkdirSync(folder)
    const id = await swarmdeck.save({ name: 'Production', endpoint: machines.ssh('node1') })
    const screen = await new Cluster(swarmdeck, id).open()
    const { page } = screen
    await setUpBackups(screen, { folder, passphrase: 'correct horse battery staple' })
    await screen.operations.expectDone('Backing up all data')

    await machines.lab('kill', 'node3')
    await deploy('blog', { entrypoint: ['sh', '-c', 'echo no configuration; exit 1'] })
    await screen.goTo('automation')
    await screen.main.getByRole('row', { name: /Back up all data/ }).click({ button: 'right' })
    await page.getByRole('menuitem', { name: 'Run now' }).click()
    await screen.go('Overview')
    await page.setViewportSize(WINDOW)

    const problems = screen.region('Problems')
    const node = problems.getByRole('listitem').filter({ hasText: 'node3 has been down for' })
    await expect(node).toContainText(
      /(notes_app and shop_app|shop_app and notes_app) are down\. The server .* One more manager failure/,
      SLOW,
    )
    await expect(problems).toContainText('blog_app is crash looping', SLOW)
    await expect(problems.getByRole('link', { name: 'Show backups' })).toBeVisible(SLOW)
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.emulateMedia({ colorScheme })
      await expect(page.locator('html')).toHaveAttribute('data-mantine-color-scheme', colorScheme)
      await page.screenshot({ path: test.info().outputPath(`${colorScheme}.png`), animations: 'disabled' })
    }
    const { y, height } = (await problems.boundingBox())!
    expect(y + height).toBeLessThanOrEqual(WINDOW.height / 2)

    await node.getByRole('button', { name: 'Recover…' }).press('Enter')
    await expect(screen.dialog.getByRole('heading', { level: 3 })).toHaveText([
      /^Bring/,
      /^Restore/,
      /^Remove/,
    ])
    await screen.dialog.getByRole('button', { name: 'Restore everything…' }).click()
    await new ActionDialog(page).button('Restore').click(SLOW)
    await expect(screen.dialog).toBeHidden(SLOW)
    await screen.operations.expectDone('Restoring', 600_000)
    await expect(node).not.toContainText(/shop|notes/, SLOW)
  },
)
