// The overview explains the swarm's health, and all pages update after changes made with the Docker CLI.
import { expect, test } from '../fixtures/cluster.ts'

const image = (name: string) => `registry.lab:5000/${name}`

test('explains why a service is down, and links to it', { tag: '@core' }, async ({ cluster, docker }) => {
  await docker.run('web', image('web:1.0'))
  await docker.run('stuck', image('web:1.0'), '--constraint', 'node.labels.disk==ssd')
  const screen = await cluster.open()
  await expect(screen.title).toHaveText('1 problem')
  await expect(screen.region('Problems')).toContainText('node.labels.disk==ssd')
  await screen
    .region('Problems')
    .getByRole('button', { name: /^Details/ })
    .click()
  await screen.region('Problems').getByRole('link', { name: 'Why? stuck' }).click()
  await expect(screen.title).toHaveText('stuck')
  await screen.region('Why stuck needs attention').getByRole('button', { name: 'Show details' }).click()
  await expect(screen.region('Why stuck needs attention')).toContainText(
    'no suitable node (scheduling constraints not satisfied on 3 nodes)',
  )
  await docker('node1', 'node', 'update', '--label-add', 'disk=ssd', 'node2')
  await screen.go('Overview')
  await expect(screen.title).toHaveText('No problems')
})

test('pages show changes made with the Docker CLI', async ({ cluster, docker }) => {
  const screen = await cluster.open()
  const map = screen.region('Nodes')
  await expect(map).toBeVisible()
  await docker.run('web', image('web:1.0'), '--mode', 'global')
  await expect(map.getByRole('img', { name: /1 running$/ })).toHaveCount(3)
  await docker('node1', 'node', 'update', '--availability', 'drain', 'node3')
  await expect(screen.region('Problems')).toContainText('1 ongoing')
  await expect(map.getByRole('listitem').filter({ hasText: 'node3' })).toContainText('Drained')

  await screen.go('Services')
  await expect(screen.table('Services').row('web')).toContainText('2/2')
  await docker('node1', 'service', 'rm', 'web')
  await expect(screen.table('Services').row('web')).toBeHidden()

  await screen.go('Networks')
  await expect(screen.table('Networks').row('ingress')).toBeVisible()
  await docker('node1', 'network', 'create', '--driver', 'overlay', '--attachable', 'back')
  await expect(screen.table('Networks').row('back')).toContainText('attachable')

  await screen.go('Activity')
  const events = screen.main.getByRole('listitem')
  await expect(events.filter({ hasText: /node3.*drain/ })).toBeVisible()
  await screen.main.getByRole('textbox', { name: 'Filter activity' }).fill('web')
  await expect(events.filter({ hasText: /node3.*drain/ })).toBeHidden()
  await expect(events.filter({ hasText: 'web was removed' })).toBeVisible()
})
