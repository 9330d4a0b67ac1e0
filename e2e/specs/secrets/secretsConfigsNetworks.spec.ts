// Creating, rotating and removing secrets, configs and networks.
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

const web = 'registry.lab:5000/web:1.0'

test('creates a secret, protects it while in use, rotates it at the same path, and removes it', async ({
  cluster,
  docker,
}) => {
  const screen = await cluster.open('secrets')
  await screen.main.getByRole('button', { name: 'New secret' }).first().click()
  const dialog = new ActionDialog(screen.page)
  await dialog.field('Name').fill('db_pw')
  await dialog.field('Value').fill('first value')
  await expect(dialog.commands).toHaveText(['docker secret create db_pw -'])
  await dialog.confirm('Create secret')
  const table = screen.table('Secrets & configs')
  await expect(table.row('db_pw')).toBeVisible()

  await docker.run(
    'web',
    web,
    '--secret',
    'source=db_pw,target=pw.txt,mode=0400',
    '--constraint',
    'node.hostname==node1',
  )
  await expect(table.row('db_pw')).toContainText('web')
  await screen.goTo('secrets/secret/db_pw')
  await expect(screen.region('Used by')).toContainText('/run/secrets/pw.txt')
  await expect(screen.button('Remove…')).toHaveAttribute('aria-disabled', 'true')

  await screen.button('Rotate…').click()
  await dialog.field('Value').fill('second value')
  await dialog.openDetails()
  await dialog.field('Old versions to keep').fill('0')
  await expect(dialog.consequences).toContainText([
    'db_pw will be removed',
    'web will restart',
    /web.*db_pw_v2/,
  ])
  // Rotation permanently removes the old secret, so the user must confirm by typing its name.
  await dialog.typedName.fill('db_pw')
  await dialog.confirm('Rotate db_pw')
  await screen.operations.expectDone('Rotating db_pw')
  expect((await docker.list('secret', 'ls')).map((each) => each['Name'])).toEqual(['db_pw_v2'])
  const { Secrets } = (await docker.inspect('service', 'web')).Spec.TaskTemplate.ContainerSpec
  expect(Secrets).toMatchObject([{ SecretName: 'db_pw_v2', File: { Name: 'pw.txt', Mode: 0o400 } }])

  await docker('node1', 'service', 'rm', 'web')
  await screen.goTo('secrets/secret/db_pw_v2')
  await screen.button('Remove…').click()
  await dialog.typedName.fill('db_pw_v2')
  await dialog.confirm('Remove db_pw_v2')
  await expect.poll(() => docker.list('secret', 'ls')).toEqual([])
})

test('shows a config, and rejects a duplicate name', { tag: '@core' }, async ({ cluster, docker, swarm }) => {
  await swarm.exec('node1', 'sh', '-c', 'echo "listen 80;" | docker config create site_conf -')
  const screen = await cluster.open('secrets')
  await screen.table('Secrets & configs').row('site_conf').getByRole('link').click()
  await expect(screen.region('Content of site_conf')).toHaveText('listen 80;')
  await screen.goTo('secrets')
  await screen.button('New config…').click()
  const dialog = new ActionDialog(screen.page)
  await dialog.field('Name').fill('site_conf')
  await dialog.field('Value').fill('other')
  await expect(dialog.field('Name')).toHaveAttribute('aria-invalid', 'true')
  await dialog.cancel.click()
  expect(await docker.list('config', 'ls')).toHaveLength(1)
})

test('a network is created, and removed once it is unused', { tag: '@core' }, async ({ cluster, docker }) => {
  const screen = await cluster.open('networks')
  await screen.button('New network…').click()
  const dialog = new ActionDialog(screen.page)
  await dialog.field('Name').fill('back')
  await dialog.root.getByRole('button', { name: 'Add subnet' }).click()
  await dialog.field('Subnet 1').fill('10.212.0.0/24')
  await dialog.field('Gateway 1').fill('10.213.0.1')
  await expect(dialog.field('Gateway 1')).toHaveAttribute('aria-invalid', 'true')
  await dialog.field('Gateway 1').fill('10.212.0.1')
  await dialog.confirm('Create network')
  await expect(screen.table('Networks').row('back')).toContainText('10.212.0.0/24')
  await docker.run('web', web, '--network', 'name=back,alias=shop')
  await screen.goTo('networks/back')
  await expect(screen.region('Services')).toContainText('shop')
  await expect(screen.button('Remove…')).toHaveAttribute('aria-disabled', 'true')
  await docker('node1', 'service', 'rm', 'web')
  await screen.button('Remove…').click()
  await dialog.confirm('Remove back')
  await expect.poll(async () => (await docker.list('network', 'ls', '--filter', 'name=back')).length).toBe(0)
})
