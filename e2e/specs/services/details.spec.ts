// The detail pages of a service and a node.
import { expect, test } from '../../fixtures/cluster.ts'

const web = 'registry.lab:5000/web:1.0'

test('a service shows its tasks, settings and spec', { tag: '@core' }, async ({ cluster, docker }) => {
  await docker.run('web', web, '--replicas', '2', '--env', 'COLOUR=blue', '--limit-memory', '64m')
  const screen = await cluster.open('services/web')
  await expect(screen.fact('Replicas')).toHaveText('2/2')
  const tasks = screen.table('Tasks of web')
  await expect(tasks.rows).toHaveCount(2)
  for (const expected of await docker.tasks('web')) {
    await expect(tasks.row(expected.Name ?? '')).toContainText('Running')
    await expect(tasks.row(expected.Name ?? '')).toContainText(expected.Node ?? '')
  }
  await screen.tab('Settings').click()
  await expect(screen.main.getByRole('tabpanel')).toContainText('64 MiB')
  await screen.main.getByRole('switch', { name: 'JSON' }).press('Space')
  await expect(screen.main.getByRole('tabpanel')).toContainText('COLOUR=blue')
  const expected = await docker.inspect('service', 'web')
  await expect(screen.main.getByRole('tabpanel')).toContainText(expected.ID)
})

test('a node shows its tasks, labels and spec', { tag: '@core' }, async ({ cluster, docker }) => {
  await docker.run('web', web, '--constraint', 'node.hostname==node2')
  await docker('node1', 'node', 'update', '--label-add', 'disk=ssd', 'node2')
  const screen = await cluster.open('nodes')
  await screen.table('Nodes').row('node2').getByRole('link', { name: 'node2' }).click()
  await expect(screen.title).toHaveText('node2')
  await expect(screen.table('Tasks of node2').row('web.1')).toContainText('Running')
  await screen.tab('Details').click()
  await expect(screen.main.getByRole('textbox', { name: 'Value of label 1' })).toHaveValue('ssd')
  await screen.main.getByRole('switch', { name: 'JSON' }).press('Space')
  const expected = await docker.inspect('node', 'node2')
  await expect(screen.main.getByRole('tabpanel')).toContainText(expected.Description.Engine.EngineVersion)
  await docker('node1', 'service', 'rm', 'web')
  await screen.tab('Tasks').click()
  await expect(screen.main.getByText('No tasks are currently running.')).toBeVisible()
})

test('an unknown service, node or stack shows a not-found message', async ({ cluster }) => {
  const screen = await cluster.open('services/nobody')
  await expect(screen.main.getByText(/service .*nobody/i)).toBeVisible()
  await screen.goTo('nodes/nobody')
  await expect(screen.main.getByText(/node .*nobody/i)).toBeVisible()
  await screen.goTo('stacks/nobody')
  await expect(screen.main.getByText(/stack .*nobody/i)).toBeVisible()
})
