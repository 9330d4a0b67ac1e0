// Node actions (drain, pause, activate, labels and roles) and their previews, verified with the Docker CLI.
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

const web = 'registry.lab:5000/web:1.0'
const longTimeout = { timeout: 90_000 }

test('previews which tasks a drain moves, drains the node, and activates it again', async ({
  cluster,
  docker,
}) => {
  await docker.run('web', web, '--replicas', '2', '--constraint', 'node.role==worker')
  await docker.run('bound', web, '--constraint', 'node.hostname==node2')
  const { ID } = await docker.inspect('node', 'node2')
  const screen = await cluster.open(`nodes/${ID}`)
  await expect(screen.table('Tasks of node2').rows).toHaveCount(2)
  const dialog = new ActionDialog(screen.page)
  await screen.button('Drain…').click()
  await expect(dialog.consequences).toContainText([/bound.*node\.hostname==node2/, 'web'])
  await expect(dialog.commands).toHaveText([/^docker node update --availability drain /])
  await dialog.confirm('Drain node2')
  await screen.operations.expectDone('Draining node2')
  expect((await docker.inspect('node', 'node2')).Spec.Availability).toBe('drain')
  await expect
    .poll(async () => (await docker.tasks('web')).map((task) => task.Node), longTimeout)
    .toEqual(['node3', 'node3'])

  await screen.button('Activate…').click()
  await dialog.button('Activate node2').click()
  // Swarm does not move tasks back to a reactivated node, so Swarmdeck offers to rebalance the service.
  await expect(screen.page.getByRole('button', { name: 'Rebalance web…' })).toBeVisible()
  await expect(dialog.root).toBeHidden()
  await screen.operations.expectDone('Activating node2')
  expect((await docker.inspect('node', 'node2')).Spec.Availability).toBe('active')
  await expect(screen.table('Tasks of node2').row('bound.1')).toContainText('Running')
})

test('several nodes are drained at once', { tag: '@core' }, async ({ cluster, docker }) => {
  const screen = await cluster.open('nodes')
  const nodes = screen.table('Nodes')
  await nodes.checkbox('node2').click()
  await nodes.checkbox('node3').click()
  await nodes.bulkAction('Drain…').click()
  const dialog = new ActionDialog(screen.page)
  await expect(dialog.commands).toHaveCount(2)
  await dialog.confirm('Drain 2 nodes')
  await expect(nodes.row('node2')).toContainText('Drained')
  await expect(nodes.row('node3')).toContainText('Drained')
  const listed = await docker.list('node', 'ls')
  expect(listed.map((node) => node.Availability)).toEqual(['Active', 'Drain', 'Drain'])
})

test('labels can be added, changed and removed, and the edit can be undone in the operations tray', async ({
  cluster,
  docker,
}) => {
  await docker('node1', 'node', 'update', '--label-add', 'zone=a', '--label-add', 'old=1', 'node2')
  await docker.run('fast', web, '--constraint', 'node.labels.disk==ssd')
  const { ID } = await docker.inspect('node', 'node2')
  const screen = await cluster.open(`nodes/${ID}`)
  await screen.tab('Details').click()
  const labels = screen.main.getByRole('group', { name: 'labels', exact: true })
  await labels.getByRole('button', { name: 'Remove label old' }).click()
  await labels.getByRole('textbox', { name: 'Value of label 1' }).fill('b')
  await labels.getByRole('button', { name: 'Add label' }).click()
  await labels.getByRole('textbox', { name: 'Key of label 2' }).fill('disk type')
  await expect(labels.getByRole('textbox', { name: 'Key of label 2' })).toHaveAttribute(
    'aria-invalid',
    'true',
  )
  await labels.getByRole('textbox', { name: 'Key of label 2' }).fill('disk')
  await labels.getByRole('textbox', { name: 'Value of label 2' }).fill('ssd')
  await screen.main.getByRole('button', { name: 'Save labels' }).click()

  const dialog = new ActionDialog(screen.page)
  await expect(dialog.consequences).toContainText(['disk=ssd', 'zone', 'old', 'fast'])
  await dialog.openDetails()
  const command = (await dialog.commands.innerText()).trim()
  await dialog.confirm('Change labels of node2')
  await screen.operations.expectDone('Labeling node2')
  expect((await docker.inspect('node', 'node2')).Spec.Labels).toEqual({ zone: 'b', disk: 'ssd' })
  await expect.poll(async () => (await docker.tasks('fast'))[0]?.Node).toBe('node2')

  await screen.operations.expand()
  await screen.operations.undo('Labeling node2').click()
  await dialog.confirm('Change labels of node2')
  await expect
    .poll(async () => (await docker.inspect('node', 'node2')).Spec.Labels)
    .toEqual({ zone: 'a', old: '1' })
  // Running the Docker command from the dialog must produce the same labels.
  await docker('node1', ...command.split(' ').slice(1))
  expect((await docker.inspect('node', 'node2')).Spec.Labels).toEqual({ zone: 'b', disk: 'ssd' })
})

test('pauses, promotes and demotes a node', async ({ cluster, docker }) => {
  const screen = await cluster.open('nodes/node3')
  const dialog = new ActionDialog(screen.page)
  const spec = async () => (await docker.inspect('node', 'node3')).Spec
  await screen.button('Pause…').click()
  await dialog.confirm('Pause node3')
  await expect.poll(spec).toMatchObject({ Availability: 'pause' })

  await screen.button('Promote…').click()
  await dialog.confirm('Promote node3')
  await screen.operations.expectDone('Promoting node3')
  expect(await spec()).toMatchObject({ Role: 'manager' })

  await screen.button('Demote…').click()
  await dialog.typedName.fill('node3')
  await dialog.confirm('Demote node3')
  await screen.operations.expectDone('Demoting node3')
  expect(await spec()).toMatchObject({ Role: 'worker' })
})
