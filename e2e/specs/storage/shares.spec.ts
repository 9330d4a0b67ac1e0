// Covers testing an NFS share on every node, creating a volume for the share, and migrating a volume's data.
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { Cluster } from '../../pages/cluster.ts'

const longTimeout = { timeout: 90_000 }
const web = 'registry.lab:5000/web:1.0'

test.use({ hosts: { hosts: 3, managers: 1 } })

test(
  'tests a share on every node, creates its volume on selected nodes, and migrates a volume',
  { tag: '@lab' },
  async ({ swarmdeck, machines, cli }) => {
    test.setTimeout(300_000)
    trustHosts(swarmdeck, machines, 'node1', 'node2', 'node3')
    const id = await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1') })
    const screen = await new Cluster(swarmdeck, id).open('storage')
    await screen.main.getByRole('link', { name: 'New NFS volume' }).first().click()
    await screen.page.getByRole('textbox', { name: 'Server' }).fill('127.0.0.1')
    await screen.page.getByRole('textbox', { name: 'Export' }).fill('/srv/site')
    await screen.page.getByRole('textbox', { name: 'Image for the test' }).fill(web)
    await screen.button('Test on every node').click()
    // The test nodes have no NFS support, so the mount fails. Each row explains this and shows Docker's error.
    const lines = screen.page.getByRole('table', { name: 'Test on each node' })
    for (const node of ['node1', 'node2', 'node3']) {
      await expect(lines.getByRole('row', { name: node })).toContainText('NFS client', longTimeout)
      await expect(lines.getByRole('row', { name: node })).toContainText('no such device')
    }
    await expect(async () => {
      expect(await cli('node1', 'service', 'ls', '-q')).toBe('')
      for (const node of ['node1', 'node2', 'node3'] as const)
        expect(await cli(node, 'volume', 'ls', '-q')).toBe('')
    }).toPass(longTimeout)

    await screen.button('Save this share…').click()
    const dialog = new ActionDialog(screen.page)
    await dialog.field('Name').fill('Site files')
    await dialog.button('Save share').click()
    await expect(dialog.root).toBeHidden()
    await screen.page.getByRole('textbox', { name: 'Volume name' }).fill('site')
    await expect(screen.page.getByLabel('YAML for the stack file')).toContainText('device: ":/srv/site"')
    await screen.page
      .getByRole('radiogroup', { name: 'Where to use the volume' })
      .getByText('On nodes')
      .click()
    await screen.page.getByRole('checkbox', { name: 'node2' }).uncheck()
    await screen.button('Create on nodes…').click()
    await expect(dialog.consequences).toContainText(['2 nodes'])
    await dialog.confirm('Create site')
    await screen.operations.expectDone('Creating site')
    expect(await cli('node3', 'volume', 'inspect', '-f', '{{index .Options "o"}}', 'site')).toBe(
      'addr=127.0.0.1,nfsvers=4,rw,hard',
    )
    expect(await cli('node2', 'volume', 'ls', '-q')).toBe('')

    await cli.run(
      'app',
      web,
      '--replicas',
      '1',
      '--mount',
      'type=volume,source=old,target=/data',
      '--constraint',
      'node.hostname==node2',
    )
    await expect(async () => expect(await cli('node2', 'volume', 'ls', '-q')).toBe('old')).toPass(longTimeout)
    await machines.exec('node2', 'sh', '-c', 'echo kept >/var/lib/docker/volumes/old/_data/file')
    await screen.goTo('storage/old')
    await screen.button('Migrate…').click()
    await dialog.field('New name').fill('fresh')
    await dialog.field('Helper image for the copy').fill(web)
    await dialog.root.getByRole('checkbox', { name: 'Remove old after the migration' }).check()
    await expect(dialog.consequences).toContainText([/app.*stop/, 'node2'])
    await dialog.confirm('Migrate old')
    await screen.operations.expectDone('Migrating old to fresh')
    expect(await machines.exec('node2', 'cat', '/var/lib/docker/volumes/fresh/_data/file')).toBe('kept\n')
    expect(await cli('node2', 'volume', 'ls', '-q')).toBe('fresh')
  },
)
