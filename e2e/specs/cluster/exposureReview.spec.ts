import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from '../../fixtures/cluster.ts'
import { trustHosts } from '../../fixtures/connect.ts'
import { Cluster } from '../../pages/cluster.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

test('a security finding is dismissed on the overview, then restored and fixed on the Cluster page', async ({
  demo,
}) => {
  const panel = demo.page.getByRole('region', { name: 'Exposure' })
  const dismiss = demo.main.getByRole('button', { name: /^Dismiss: Swarm ports/ })
  await dismiss.click()
  await expect(dismiss).toBeHidden()

  await demo.goTo('cluster')
  await expect(panel).toContainText('Not fully checked')
  await panel.getByRole('button', { name: 'Show 1 dismissed' }).click()
  await panel.getByRole('button', { name: /^Restore: Swarm ports/ }).click()
  const ports = demo.region('Swarm ports')
  await ports.getByRole('button', { name: 'Restrict ports…' }).click()
  await expect(demo.dialog).toContainText('4789')
  await demo.dialog.getByRole('button', { name: /^Restrict/ }).click()
  await expect(ports).toContainText('Restricted on all nodes', { timeout: 60_000 })
})

test('the deployment plan offers to remove a published database port', async ({ demo }) => {
  const stack = new StackScreen(demo)
  await demo.goTo('deploy')
  await demo.button(/^Compose file/).click()
  await stack.name.fill('blog')
  await stack.write('services: { db: { image: "postgres:15", ports: ["5432:5432"] } }')
  await stack.plan()
  const warning = demo.page.getByText('blog_db publishes database port 5432.')
  await expect(warning).toBeVisible()
  await demo.button('Do not publish: blog_db').click()
  await expect(warning).toBeHidden()
  await expect(demo.button('Deploy blog')).toBeEnabled()
  await expect(demo.page.getByText('5432')).toHaveCount(0)
})

test('checks real nodes and installs an SSH key', { tag: '@lab' }, async ({ swarmdeck, lab }) => {
  test.setTimeout(180_000)
  trustHosts(swarmdeck, lab, 'node1', 'node2')
  execFileSync('ssh-keygen', ['-qt', 'ed25519', '-N', '', '-f', join(swarmdeck.home, '.ssh/work')])
  const id = await swarmdeck.save({
    name: 'lab',
    endpoint: lab.ssh({ user: 'ops', auth: { kind: 'password', password: 'swarm' } }),
  })
  const screen = await new Cluster(swarmdeck, id).open('cluster')
  const panel = screen.page.getByRole('region', { name: 'Exposure' })
  await expect(panel).toContainText('SSH accepts passwords on node1 and node2', { timeout: 60_000 })
  await expect(panel).toContainText('Not fully checked: node3')
  await panel.getByRole('button', { name: 'Install SSH key…' }).click()
  await expect(screen.dialog).toContainText('The public key for ~/.ssh/work')
  await screen.dialog.getByRole('button', { name: 'Install key' }).click()
  await screen.operations.expectDone('Installing the SSH key')
  expect(await lab.exec('node2', 'cat', '/home/ops/.ssh/authorized_keys')).toContain('added-by-swarmdeck')
})
