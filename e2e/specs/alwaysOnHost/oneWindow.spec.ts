// Follows the always-on host from its install to its uninstall. node1 is the manager and stores the backups, node2
// joins later, and node3, outside the swarm, becomes the host.
import { readFileSync } from 'node:fs'
import { mergeTests } from '@playwright/test'
import { hasName, test as withBus } from '../../fixtures/bus.ts'
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test as withWebhook } from '../../fixtures/webhook.ts'
import { startNodeRegistry } from '../../lab/nodeRegistry.ts'
import { AddNodeDialog } from '../../pages/addNodeDialog.ts'
import { AddressDialog } from '../../pages/addressDialog.ts'
import { Cluster } from '../../pages/cluster.ts'
import { ConnectionStatus } from '../../pages/connectionStatus.ts'
import { HostKeyDialog } from '../../pages/hostKeyDialog.ts'
import { SetupPages } from '../../pages/setupPages.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

const SLOW = { timeout: 180_000 }
/** Alert rules are evaluated every 5 seconds. */
const ALERT_DELAY_MS = 12_000
const IMAGE = 'registry.lab:5000/web:1.0'
const VAULT = '/home/ops/vault'
const STACK_FILE = `services:
  web:
    image: ${IMAGE}
    volumes: ['pages:/data']
    deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname==node2] } }
volumes: { pages: {} }
`

const test = mergeTests(withWebhook, withBus).extend({
  hostEnv: async ({}, provide) => {
    const registry = await startNodeRegistry()
    await provide({ npm_config_registry: registry.url })
    registry.close()
  },
})
test.use({ hosts: { hosts: 2, system: 'server', more: { node3: 'bare' } } })

test(
  'one window shows this computer and its always-on host',
  { tag: '@lab' },
  async ({ machines, cli, swarmdeck, desktop, bus, webhook }) => {
    test.setTimeout(1_200_000)
    const sh = (node: string, script: string) => machines.exec(node, 'sh', '-ec', script)
    const login = (node: string, user: string) => ({
      host: machines.address(node),
      user,
      keyPath: machines.key,
    })
    let notifications = ''
    bus.start('dunst', '-print').stdout?.on('data', (chunk: Buffer) => (notifications += chunk.toString()))
    await expect.poll(hasName(bus, 'org.freedesktop.Notifications')).toBe(true)
    await cli('node1', 'swarm', 'init', '--advertise-addr', machines.address('node1'))
    await sh('node1', `install -d -o ops ${VAULT}`)
    trustHosts(swarmdeck, machines, 'node1')
    const cluster = new Cluster(
      swarmdeck,
      await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1', 'admin') }),
    )
    const launch = async (route: string) => {
      await desktop.launch({ env: bus.env })
      return await cluster.open(route)
    }
    let screen = await launch('automation/alerts')
    const button = (name: string | RegExp) => screen.page.getByRole('button', { name, exact: true })
    const header = () => new ConnectionStatus(screen.page).status

    await test.step('install the host from the offer', async () => {
      const { page, dialog } = screen
      const offer = page.getByRole('region', { name: 'Always-on host offer' })
      await expect(page.getByRole('heading', { name: 'Channels' })).toBeVisible()
      await expect(offer).toBeHidden()
      await button('Add…').last().click()
      await dialog.getByText('Webhook', { exact: true }).click()
      await dialog.getByLabel('Name').fill('Chat')
      await dialog.getByLabel('Address').fill(webhook.url)
      await button('Add').click()
      await offer.getByRole('button', { name: 'Install on a server…' }).click()
      await expect(dialog).toContainText('node1 is a node of lab')

      await dialog.getByRole('combobox', { name: 'Server' }).click()
      await page.getByRole('option', { name: 'Another SSH host' }).click()
      await new AddressDialog(dialog).ssh(login('node3', 'admin'))
      await button('Check server').click()
      const hostKey = new HostKeyDialog(page)
      await hostKey.paste(machines.fingerprint('node3'))
      await hostKey.accept()
      await expect(button('Install on node3')).toBeVisible()
      await expect(dialog).not.toContainText('is a node of')
      await button('Install on node3').click()
      // Compressing and uploading Node.js takes minutes while other labs use the CPU.
      await expect(dialog).toContainText('node3 now watches lab', { timeout: 480_000 })
      await button('Set heartbeat URL…').click()
      await dialog.getByLabel('Heartbeat URL').fill('not a URL')
      await button('Save heartbeat').click()
      await expect(dialog).toContainText('Enter a URL')
      await dialog.getByLabel('Heartbeat URL').fill(webhook.url)
      await button('Save heartbeat').click()
      await expect(dialog).toContainText('Succeeded', SLOW)
      await button('Done').click(SLOW)
      await expect(header()).toContainText('Connected · watched by node3')
      await expect(offer).toBeHidden()
    })

    await test.step('add a node', async () => {
      await screen.go('Nodes')
      await new AddNodeDialog(screen.page).open('Over SSH')
      const setup = new SetupPages(screen.page)
      await setup.check(`ssh -i ${machines.key} admin@${machines.address('node2')}`)
      await setup.compareKeys(1)
      await setup.setTestImage(IMAGE)
      await setup.run()
      await expect(screen.page).toHaveURL(/\/nodes$/, SLOW)
    })

    await test.step('deploy a volume there', async () => {
      const stack = new StackScreen(screen)
      await screen.goTo('deploy')
      await button(/^Compose file/).click()
      await stack.name.fill('shop')
      await stack.write(STACK_FILE)
      await stack.plan()
      await stack.deploy('shop')
      await expect(stack.outcome).toHaveAttribute('data-state', 'converged', SLOW)
      await sh('node2', 'echo hello >/var/lib/docker/volumes/shop_pages/_data/note')
    })

    await test.step('create a backup rule', async () => {
      const form = new AddressDialog(screen.dialog)
      await screen.goTo('backups')
      await button('Set up backups…').click()
      await screen.dialog.getByText('SSH host', { exact: true }).click()
      await form.ssh(login('node1', 'ops'))
      await form.field('Remote folder').fill(VAULT)
      for (const label of ['Passphrase', 'Repeat the passphrase'])
        await form.field(label).fill('correct horse battery staple')
      await button('Change').click()
      await form.field('Schedule').fill('* * * * *')
      await expect(screen.dialog).toContainText('node3')
      await button('Start backups').click()
      await expect(screen.dialog).toBeHidden(SLOW)
      await expect(screen.region('Backup status')).toContainText(/Backed up .*Next backup/, SLOW)
      await screen.goTo('automation')
      await expect(screen.main.getByRole('row', { name: /Back up all data/ })).toContainText('node3')
    })

    await test.step('the backup runs while the app is closed', async () => {
      // Earlier releases stored this while the window showed the host.
      await screen.page.evaluate(() => localStorage.setItem('swarmdeck.shownHost', 'node3'))
      await desktop.stop()
      await sh('node1', 'touch /run/closed')
      await expect
        .poll(() => sh('node1', `find ${VAULT} -name '*.json' -newer /run/closed`), SLOW)
        .toContain('shop_pages')
    })

    await test.step('the reopened app reports a broken destination once', async () => {
      await sh('node1', `chmod 0 ${VAULT}`)
      await expect.poll(() => webhook.messages.join(), { timeout: 300_000 }).toMatch(/back ?up/i)
      screen = await launch('overview')
      await expect.poll(() => notifications, SLOW).toMatch(/back ?up/i)
      await screen.page.waitForTimeout(ALERT_DELAY_MS)
      await expect(
        screen
          .region('Problems')
          .getByRole('listitem')
          .filter({ hasText: /back ?up/i }),
      ).toHaveCount(1)
      await button('1 problem').click()
      await expect(screen.dialog).toContainText(/back ?up/i)
      await screen.page.keyboard.press('Escape')
      expect(notifications.match(/summary: .*/g)).toHaveLength(1)
      expect(webhook.messages).toHaveLength(1)
    })

    await test.step('with the host powered off, no page claims that all is well', async () => {
      await sh('node1', `chmod 755 ${VAULT}`)
      await expect(button('No problems')).toBeVisible(SLOW)
      // Without the cut, the dying processes would close their connections, which a power loss does not do.
      await machines.lab('cut', 'node3')
      await machines.lab('kill', 'node3')
      const expectWarnings = async () => {
        await expect(header()).toContainText('Connected · node3 is unreachable', SLOW)
        await expect(button('No problems')).toBeHidden()
        await expect(screen.page.getByRole('link', { name: 'lab: No problems' })).toBeHidden()
        for (const route of ['overview', 'automation', 'backups', 'automation/alerts']) {
          await screen.goTo(route)
          await expect(screen.main).toContainText(/node3 is unreachable/)
          await expect(screen.main).not.toContainText(/No (problems|backups|automation rules)/)
        }
      }
      await expectWarnings()
      await desktop.stop()
      screen = await launch('overview')
      await expectWarnings()
    })

    await test.step('the host returns, opens in the browser and is updated', async () => {
      await machines.lab('start', 'node3')
      await expect(header()).toContainText('watched by node3', SLOW)
      await screen.page.getByRole('link', { name: 'Settings' }).click()
      await button('Open in browser').click()
      await expect.poll(() => desktop.openedExternally()).toHaveLength(1)
      const url = new URL(
        /href="(.+?)"/.exec(readFileSync(desktop.openedExternally()[0]!, 'utf8'))?.[1] ?? '',
      )
      expect(await (await fetch(url)).text()).toContain('id="root"')
      const headers = { Authorization: url.hash.replace('#token=', 'Bearer ') }
      expect(await (await fetch(new URL('/api/alerts', url), { headers })).text()).toContain('Backup failed')
      await expect(button('Update host…')).toBeHidden()
      await sh(
        'node3',
        'printf other >$(echo /usr/local/lib/swarmdeck/build-*/out/main/build-id); systemctl restart swarmdeck',
      )
      await button('Update host…').click(SLOW)
      await button('Update').click()
      await button('Done').click(SLOW)
      await expect(button('Update host…')).toBeHidden()
    })

    await test.step('an installation without the host offers to connect it', async () => {
      await button('Forget host…').click()
      await expect(screen.dialog).toContainText('will return to this computer')
      await screen.dialog.getByLabel('Leave the rules running on node3').check()
      await button('Forget host').click()
      await expect(button('Use an existing host…')).toBeVisible()
      await screen.goTo('automation')
      await expect(screen.main).toContainText('Rules and backups run on node3')
      await expect(button('Install on a server…')).toBeHidden()
      await screen.main.getByRole('link', { name: 'Connect…' }).click()
      await new AddressDialog(screen.dialog).ssh(login('node3', 'admin'))
      await button('Connect').click()
      await expect(screen.dialog).toBeHidden()
      await screen.goTo('automation')
      await expect(screen.main.getByRole('row', { name: /Back up all data/ })).toContainText('node3')
      await screen.page.getByRole('link', { name: 'Settings' }).click()
    })

    await test.step('an uninstall brings the rule back, even if the service is stopped', async () => {
      await sh('node3', 'systemctl stop swarmdeck')
      await expect(button('Reinstall…')).toBeVisible(SLOW)
      await button('Uninstall…').click()
      await button('Uninstall').click()
      await expect(screen.dialog).toContainText('Swarmdeck was removed from node3', SLOW)
      await button('Done').click()
      await screen.goTo('automation')
      await expect(screen.main.getByRole('row', { name: /Back up all data/ })).toBeVisible()
      await expect(header()).not.toContainText('node3')
    })
  },
)
