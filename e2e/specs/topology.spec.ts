// The topology map: mouse and keyboard navigation, and restoring the selection from the URL.
import { expect, test } from '../fixtures/cluster.ts'

const image = 'registry.lab:5000/web:1.0'

test('selecting a service shows its network and nodes', { tag: '@core' }, async ({ cluster, docker }) => {
  await docker('node1', 'network', 'create', '--driver', 'overlay', 'back')
  await docker.run('api', image, '--network', 'back', '--replicas', '3')
  await docker.run('db', image, '--network', 'back', '--constraint', 'node.hostname==node2')
  const screen = await cluster.open()
  await screen.goTo('topology')
  const item = (name: RegExp) => screen.main.getByRole('option', { name })
  await item(/^db, running, 1 task on 1 node$/).click()
  const selected = screen.region('Selected')
  await expect(selected).toContainText(/1 task.*1 node.*1 service.*back/)

  await screen.page.keyboard.press('ArrowRight')
  await expect(item(/^node2,/)).toBeFocused()
  await expect(selected).toContainText(/2 tasks.*2 services/)
  await screen.page.reload()
  await expect(item(/^node2,/)).toHaveAttribute('aria-selected', 'true')

  await screen.button('Show as table').click()
  await expect(screen.table('Topology').row('db')).toContainText('node2')
  await screen.button('Show as map').click()
  await item(/^db,/).press('Enter')
  await expect(screen.title).toHaveText('db')
})
