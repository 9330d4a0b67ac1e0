import { expect, test } from '../../fixtures/cluster.ts'

test('migrates a pinned service’s volume to its own folder, and unpins the service', async ({
  cluster,
  swarm,
}) => {
  test.setTimeout(180_000)
  const docker = (line: string) => swarm.exec('node1', 'docker', 'service', ...line.split(' '))
  await docker(
    'create -q --replicas 1 --name wiki --mount source=pages,target=/data --constraint node.hostname==node1 nginx:1.27',
  )
  const screen = await cluster.open('storage')
  const { page, dialog } = screen
  await screen.main.getByRole('link', { name: 'New NFS volume' }).first().click()
  await page.getByRole('textbox', { name: 'Server' }).fill('node3')
  await expect(screen.main).toContainText('This server is the node node3')
  await page.getByRole('textbox', { name: 'Export' }).fill('/srv/swarm')
  await screen.button('Continue without testing').click()
  await screen.button('Save this share…').click()
  await dialog.getByRole('textbox', { name: 'Name' }).fill('Files')
  await dialog.getByRole('button', { name: /^Save/ }).click()
  await expect(dialog).toBeHidden()

  await page.getByRole('textbox', { name: 'Volume name' }).fill('media')
  await expect(page.getByLabel('YAML for the stack file')).toContainText(':/srv/swarm/media')
  await screen.button('Create in a stack…').click()
  await dialog.getByRole('button', { name: 'Cancel' }).click({ timeout: 60_000 })

  await screen.goTo('storage/pages')
  await screen.button('Migrate…').click()
  await dialog.getByRole('combobox', { name: 'Destination' }).click()
  await page.getByRole('option', { name: 'Files' }).click()
  await expect(dialog.getByRole('textbox', { name: 'Folder in the share' })).toHaveValue('pages')
  await expect(dialog.getByRole('checkbox', { name: /run on any node/ })).toBeChecked()
  await dialog.getByRole('button', { name: /^Migrate / }).click()
  await screen.operations.expectDone('Migrating pages to pages-2')
  expect(await docker('inspect -f {{.Spec.TaskTemplate.Placement.Constraints}} wiki')).toBe('[]\n')
})
