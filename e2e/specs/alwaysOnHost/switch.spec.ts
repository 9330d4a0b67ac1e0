// Tests the always-on host (Swarmdeck running as a service on a server): connecting to it, moving a cluster to
// it, and reconnecting after an outage.
import { expect, test } from '../../fixtures/machines.ts'
import { installService } from '../../lab/swarmdeckService.ts'
import { AddressDialog } from '../../pages/addressDialog.ts'
import { HostKeyDialog } from '../../pages/hostKeyDialog.ts'
import { ConnectionStatus } from '../../pages/connectionStatus.ts'

test.use({ hosts: { hosts: 2, system: 'server', managers: 1 } })

test('the window can switch to the always-on host', { tag: '@lab' }, async ({ machines, swarmdeck }) => {
  test.slow()
  await installService(machines, 'node2')
  await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1', 'admin') })
  const page = await swarmdeck.open('/settings')
  const button = (name: string) => page.getByRole('button', { name, exact: true })
  const bar = page.getByRole('region', { name: 'Swarmdeck instance' })

  await button('Use an existing host…').click()
  await expect(bar).toBeHidden()
  const login = { host: machines.address('node2'), user: 'admin', keyPath: machines.key }
  await new AddressDialog(page.getByRole('dialog')).ssh(login)
  await button('Connect').click()
  const contact = new HostKeyDialog(page)
  await contact.paste(machines.fingerprint('node2'))
  await contact.accept()
  await expect(bar).toContainText('Swarmdeck on this computer')
  await button('Move clusters and rules to host…').click()
  await button('Move 1 cluster').click()
  await button('Done').click({ timeout: 90_000 })

  await bar.getByRole('button', { name: 'Switch to node2' }).click()
  await expect(bar).toContainText('Swarmdeck on node2')
  await page.getByRole('navigation', { name: 'Clusters' }).getByRole('link', { name: /^lab/ }).click()
  await page.getByRole('link', { name: 'Automation' }).click()
  await page.getByRole('button', { name: /^Free space/ }).click()
  await page.getByRole('dialog').getByRole('button', { name: 'Create rule' }).click()
  const rule = page.getByRole('row', { name: /Clean up nodes low on disk space/ })
  await expect(rule).toBeVisible()

  await machines.exec('node2', 'systemctl', 'stop', 'swarmdeck')
  await expect(new ConnectionStatus(page).banner).toContainText('node2')
  await page.reload()
  await expect(page.getByRole('alert')).toContainText('sudo systemctl start swarmdeck')
  await machines.exec('node2', 'systemctl', 'start', 'swarmdeck')
  await expect(rule).toBeVisible()

  // Switching back to this computer reopens its last page. The rule was created on the always-on host, so
  // this computer must not list it.
  await bar.getByRole('button', { name: 'Switch to this computer' }).click()
  await expect(page.getByRole('heading', { name: 'Always-on host' })).toBeVisible()
  await page.getByRole('navigation', { name: 'Clusters' }).getByRole('link', { name: /^lab/ }).click()
  await page.getByRole('link', { name: 'Automation' }).click()
  await expect(page.getByText('No automation rules yet')).toBeVisible()
})
