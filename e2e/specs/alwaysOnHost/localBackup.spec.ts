// The guide's default path: the backup goes to a folder on this computer when the host is installed.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test as withMachines } from '../../fixtures/machines.ts'
import { startNodeRegistry } from '../../lab/nodeRegistry.ts'
import { AddressDialog } from '../../pages/addressDialog.ts'
import { Cluster } from '../../pages/cluster.ts'

const SLOW = { timeout: 180_000 }
const test = withMachines.extend({
  hostEnv: async ({}, provide) => {
    const registry = await startNodeRegistry()
    await provide({ npm_config_registry: registry.url })
    registry.close()
  },
})
test.use({ hosts: { hosts: 1, system: 'server' } })

test(
  'the reminder stays until the backup runs on the host',
  { tag: '@lab' },
  async ({ machines, cli, swarmdeck }) => {
    test.setTimeout(600_000)
    const host = machines.address('node1')
    const folder = join(swarmdeck.home, 'backups')
    mkdirSync(folder)
    await cli('node1', 'swarm', 'init', '--advertise-addr', host)
    await cli(
      'node1',
      'service',
      'create',
      '--name=web',
      '--mount=source=pages,target=/data',
      'registry.lab:5000/web:1.0',
    )
    await machines.exec('node1', 'install', '-d', '-o', 'ops', '/home/ops/vault')
    trustHosts(swarmdeck, machines, 'node1')
    const saved = await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1', 'admin') })
    const screen = await new Cluster(swarmdeck, saved).open('backups')
    const { page, dialog } = screen
    const form = new AddressDialog(dialog)
    const button = (name: string) => page.getByRole('button', { name, exact: true })
    const enterPassphrase = async () => {
      for (const label of ['Passphrase', 'Repeat the passphrase'])
        await form.field(label).fill('correct horse battery staple')
    }
    await button('Set up backups…').click()
    await dialog.getByRole('textbox', { name: 'Folder' }).fill(folder)
    await enterPassphrase()
    await button('Start backups').click()
    await expect(screen.region('Backup status')).toContainText('Backed up', SLOW)

    await button('Install on a server…').click()
    await expect(dialog).toContainText('Your backup still depends on this computer', SLOW)
    await button('Install on node1').click()
    await expect(button('Done')).toBeEnabled(SLOW)
    await expect(dialog).toContainText('Your backup still depends on this computer')
    await button('Done').click()

    await button('Move to node1…').click()
    await button('Change destination…').click()
    await dialog.getByText('SSH host', { exact: true }).click()
    await form.field('Name').fill('vault')
    await form.ssh({ host, user: 'ops', keyPath: machines.key })
    await form.field('Remote folder').fill('/home/ops/vault')
    await enterPassphrase()
    await expect(dialog).toContainText('node1 also holds pages')
    await button('Change destination').click()
    await expect(dialog).toContainText('Rules to move: Back up all data', SLOW)
    await dialog.getByRole('button', { name: /^Move/ }).click()
    await button('Done').click(SLOW)
    await screen.goTo('automation')
    await expect(screen.main.getByRole('row', { name: /Back up all data/ })).toContainText('node1')
    await expect(button('Move to node1…')).toBeHidden()
  },
)
