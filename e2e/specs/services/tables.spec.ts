// Tests filtering and sorting in tables. The filters and the sort order are stored in the URL.
import { expect, test } from '../../fixtures/cluster.ts'

const web = 'registry.lab:5000/web:1.0'

test('services stay filtered and sorted after a reload', { tag: '@core' }, async ({ cluster, docker }) => {
  await docker.run('alpha', web, '--replicas', '3')
  await docker.run('beta', 'registry.lab:5000/chatty:1.0')
  await docker.run('gamma', web, '--constraint', 'node.labels.disk==ssd')
  await docker.run('omega', web, '--mode', 'global')
  const screen = await cluster.open('services')
  const services = screen.table('Services')
  await expect(services.rows).toContainText(['alpha', 'beta', 'gamma', 'omega'])
  // Wait for the final values before sorting. Clicking a header leaves the pointer over the table, and rows
  // are not re-sorted while the pointer is there.
  for (const name of ['alpha', 'omega'])
    await expect(services.row(name)).toContainText('3/3', { timeout: 60_000 })

  await services.filter.fill('web 1.0')
  await expect(services.rows).toContainText(['alpha', 'gamma', 'omega'])
  await services.header('Replicas').click()
  await expect(services.rows).toContainText(['gamma', 'alpha', 'omega'])
  await services.header('Replicas').click()
  await expect(services.rows.last()).toContainText('gamma')

  await services.facet('Status', 'Running').click()
  await expect(services.rows).toHaveCount(2)
  await expect(services.facet('Status', 'Down')).toContainText('1')
  await services.checkbox('alpha').click()
  await expect(services.bulk).toContainText('1 selected')

  await screen.page.reload()
  await expect(services.filter).toHaveValue('web 1.0')
  await expect(services.rows).toHaveCount(2)
  await expect(services.facet('Status', 'Running')).toHaveAttribute('aria-pressed', 'true')
  await expect(services.checkbox('alpha')).toBeChecked()
  await expect(services.bulk).toContainText('alpha')

  await services.filter.fill('nobody')
  await expect(services.row('alpha')).toBeHidden()
  await screen.button('Show all 4').click()
  await expect(services.rows).toHaveCount(4)
})

test('filters nodes by role and label, and sorts them by tasks', async ({ cluster, docker }) => {
  await docker('node1', 'node', 'update', '--label-add', 'zone=a', 'node3')
  await docker.run('web', web, '--replicas', '2', '--constraint', 'node.hostname==node2')
  const screen = await cluster.open('nodes')
  const nodes = screen.table('Nodes')
  await expect(nodes.rows).toContainText(['node1', 'node2', 'node3'])
  await expect(nodes.row('node1')).toContainText('Leader')
  // Wait for the final values before sorting. Clicking a header leaves the pointer over the table, and rows
  // are not re-sorted while the pointer is there.
  await expect(nodes.row('node2').getByRole('img', { name: 'Tasks of node2: 2 running' })).toBeVisible()
  await nodes.header('Tasks').click()
  await nodes.header('Tasks').click()
  await expect(nodes.rows.first()).toContainText('node2')
  await screen.page.setViewportSize({ width: 1600, height: 900 })
  // A short list shows only the filter menus that the URL uses.
  await screen.goTo('nodes?role=Worker')
  await expect(nodes.rows).toHaveCount(2)
  await screen.goTo('nodes?role=Worker&label=zone%3Da')
  await expect(nodes.rows).toContainText(['node3'])
  await nodes.choose('Label', 'zone=a')
  await expect(nodes.rows).toHaveCount(2)
})

test('a stack groups its services and networks', async ({ cluster, docker, swarm }) => {
  const file = [
    'version: "3.8"',
    'services:',
    `  api: { image: "${web}", deploy: { replicas: 2 }, networks: [back] }`,
    `  front: { image: "${web}", networks: [back] }`,
    'networks: { back: {} }',
  ].join('\n')
  await swarm.exec('node1', 'sh', '-c', `echo '${file}' | docker stack deploy -c - shop`)
  const screen = await cluster.open('stacks')
  const stack = screen.table('Stacks').row('shop')
  await expect(stack).toContainText('3/3')
  await stack.getByRole('link', { name: 'shop' }).click()
  await expect(screen.title).toHaveText('shop')
  await expect(screen.table('Services of shop').rows).toContainText(['shop_api', 'shop_front'])
  await screen.fact('Networks').getByRole('link').click()
  const network = screen.table('Networks').row('shop_back')
  await expect(network).toContainText('2 services')
  const inspected = await docker.inspect('network', 'shop_back')
  await expect(network).toContainText(inspected.IPAM.Config[0].Subnet)
  await screen.go('Services')
  await screen.page.setViewportSize({ width: 1600, height: 900 })
  await docker.run('lone', web)
  await expect(screen.table('Services').rows).toHaveCount(3)
  await screen.goTo('services?stack=shop')
  await expect(screen.table('Services').rows).toHaveCount(2)
})
