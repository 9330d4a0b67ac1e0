// Tests moving a service with its data. A move can be started from the service's page, or from the command
// palette.
import { trustHosts } from '../../fixtures/connect.ts'
import { expect, test } from '../../fixtures/machines.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { Cluster } from '../../pages/cluster.ts'

const longTimeout = { timeout: 120_000 }
const file = '/var/lib/docker/volumes/pages/_data/file'

test.use({ hosts: { hosts: 3, managers: 1 } })

test('moves a service with its data', { tag: '@lab' }, async ({ swarmdeck, machines, cli }) => {
  test.setTimeout(300_000)
  const options = ['--mount=source=pages,target=/data', '--constraint=node.hostname==node2']
  await cli.run('wiki', 'registry.lab:5000/web:1.0', '--replicas', '1', ...options)
  await expect(() => machines.exec('node2', 'sh', '-c', `echo saved >${file}`)).toPass(longTimeout)
  trustHosts(swarmdeck, machines, 'node1', 'node2', 'node3')
  const id = await swarmdeck.save({ name: 'lab', endpoint: machines.ssh('node1') })
  const screen = await new Cluster(swarmdeck, id).open('services/wiki')
  const { page } = screen
  const dialog = new ActionDialog(page)
  const target = dialog.root.getByPlaceholder('Choose a node')
  const confirm = dialog.button('Move')

  await screen.button('More actions for wiki').click()
  await page.getByRole('menuitem', { name: 'Move to another node…' }).click()
  await expect(confirm).toBeDisabled()
  await dialog.cancel.click()
  await expect(dialog.root).toBeHidden()

  await page.keyboard.press('Control+K')
  await page.keyboard.type('move wiki')
  await dialog.root.getByText('Move wiki…', { exact: true }).click()
  await expect(target).toBeFocused()
  await dialog.cancel.click()
  await expect(dialog.root).toBeHidden()

  await screen.button('More actions for wiki').click()
  await page.getByRole('menuitem', { name: 'Move to another node…' }).click()
  await target.click()
  await expect(page.getByRole('option')).toContainText(['node1', 'node3', 'node2 (current node)'])
  await page.getByRole('option', { name: 'node3' }).click()
  await expect(dialog.consequences).toContainText(['pages'], longTimeout)
  await dialog.confirm('Move')
  await screen.operations.expectDone('Moving wiki to node3', longTimeout.timeout)
  const container = await cli('node3', 'ps', '-q', '--filter=label=com.docker.swarm.service.name=wiki')
  expect(await cli('node3', 'exec', container, 'cat', '/data/file')).toBe('saved')
  expect(await machines.exec('node2', 'cat', file)).toBe('saved\n')
})
