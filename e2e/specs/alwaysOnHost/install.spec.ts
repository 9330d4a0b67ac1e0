// Installs the always-on host from the one-time offer, on a server outside the swarm. Then updates and uninstalls it.
import { expect, test as base } from '../../fixtures/machines.ts'
import { startNodeRegistry } from '../../lab/nodeRegistry.ts'
import { AddressDialog } from '../../pages/addressDialog.ts'
import { HostKeyDialog } from '../../pages/hostKeyDialog.ts'

const test = base.extend({
  hostEnv: async ({}, provide) => {
    const registry = await startNodeRegistry()
    await provide({ npm_config_registry: registry.url })
    registry.close()
  },
})
test.use({ hosts: { hosts: 1, system: 'server', more: { node2: 'bare' } } })

test(
  'the always-on host is installed, updated and uninstalled',
  { tag: '@lab' },
  async ({ machines, swarmdeck }) => {
    test.setTimeout(600_000)
    const timeout = 180_000
    await machines.exec('node1', 'docker', 'swarm', 'init', '--advertise-addr', machines.address('node1'))
    const id = await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1', 'ops') })
    const page = await swarmdeck.open(`/c/${id}/alerts`)
    const button = (name: string) => page.getByRole('button', { name, exact: true })
    const dialog = page.getByRole('dialog')
    const offer = page.getByRole('region', { name: 'Always-on host offer' })
    const addChannel = async (name: string) => {
      await button('Add…').last().click()
      await dialog.getByLabel('Name').fill(name)
      await dialog.getByLabel('Address').fill(`http://${machines.net}.1:9/${name}`)
      await button('Add').click()
      await expect(dialog).toBeHidden()
    }

    await expect(page.getByRole('heading', { name: 'Channels' })).toBeVisible()
    await expect(offer).toBeHidden()
    await addChannel('Chat')
    await offer.getByRole('button', { name: 'Install on a server…' }).click()
    await dialog.getByLabel('Password for sudo', { exact: true }).fill('swarm')
    await page.keyboard.press('Enter')
    await expect(dialog).toContainText('node1 is a node of lab')
    await dialog.getByLabel('Heartbeat URL').fill('not a URL')
    await button('Install on node1').click()
    await expect(dialog).toContainText('Enter a URL')
    await button('Cancel').click()
    await addChannel('Pager')
    await expect(offer).toBeHidden()

    await page.getByRole('link', { name: 'Settings' }).click()
    await button('Install on a server…').click()
    await dialog.getByRole('combobox', { name: 'Server' }).click()
    await page.getByRole('option', { name: 'Another SSH host' }).click()
    await new AddressDialog(dialog).ssh({
      host: machines.address('node2'),
      user: 'admin',
      keyPath: machines.key,
    })
    await button('Check server').click()
    const hostKey = new HostKeyDialog(page)
    await hostKey.paste(machines.fingerprint('node2'))
    await hostKey.accept()
    await expect(dialog.filter({ hasText: 'will be installed' })).toContainText(
      'Webhooks to copy: Chat, Pager',
    )
    await expect(dialog).not.toContainText('is a node of')
    await button('Install on node2').click()
    await expect(button('Done')).toBeVisible({ timeout })
    await button('Done').click()
    await expect(button('Open in browser')).toBeEnabled()
    await expect(button('Update host…')).toBeHidden()

    const pretendOtherBuild = 'printf other >$(echo /usr/local/lib/swarmdeck/build-*/out/main/build-id)'
    await machines.exec('node2', 'sh', '-c', `${pretendOtherBuild}; systemctl restart swarmdeck`)
    await button('Update host…').click({ timeout })
    await button('Update').click()
    await button('Done').click({ timeout })
    await expect(button('Update host…')).toBeHidden()

    // An uninstall must not depend on a working service.
    await machines.exec('node2', 'systemctl', 'stop', 'swarmdeck')
    await expect(button('Reinstall…')).toBeVisible({ timeout })
    await button('Uninstall…').click()
    await button('Uninstall').click()
    await expect(dialog).toContainText('Swarmdeck was removed from node2', { timeout })
    await button('Done').click()
    await expect(button('Install on a server…')).toBeVisible()
  },
)
