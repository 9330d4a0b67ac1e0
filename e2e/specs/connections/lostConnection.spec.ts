// While the manager is unreachable, the page shows stale data and allows no changes. It recovers automatically.
import { expect, restartWorkers, screenOf, test } from '../../fixtures/connect.ts'
import { Cluster } from '../../pages/cluster.ts'

const web = 'registry.lab:5000/web:1.0'

test('catches up on changes after a network outage', { tag: '@lab' }, async ({ swarmdeck, lab, docker }) => {
  test.setTimeout(300_000)
  await docker.run('bad-before', web)
  const id = await swarmdeck.save({ name: 'prod', endpoint: lab.ssh() })
  const cluster = await new Cluster(swarmdeck, id).open('services/bad-before')
  const { connection } = screenOf(cluster.page)
  await expect(cluster.title).toContainText('bad-before', { timeout: 60_000 })
  await cluster.button('Scale…').click()
  await cluster.dialog.getByRole('textbox', { name: 'Replicas' }).fill('2')
  const scale = cluster.dialog.getByRole('button', { name: 'Scale bad-before' })
  await expect(scale).toBeEnabled()
  await lab.cut('node1')
  try {
    await expect(scale).toBeDisabled({ timeout: 60_000 })
    await cluster.dialog.getByRole('button', { name: 'Cancel' }).click()
    await expect(connection.banner).toBeVisible()
    await expect(cluster.button('Scale…')).toBeDisabled()
    await docker.run('bad-meanwhile', web)
    await docker('node1', 'service', 'rm', 'bad-before')
    await cluster.go('Services')
    await expect(cluster.table('Services').row('bad-before'), 'the data is still stale').toBeVisible()
    await expect(cluster.table('Services').row('bad-meanwhile')).toBeHidden()
  } finally {
    await lab.heal('node1')
  }
  await expect(cluster.table('Services').row('bad-meanwhile'), 'reconnects automatically').toBeVisible({
    timeout: 60_000,
  })
  await expect(cluster.table('Services').row('bad-before')).toBeHidden()
  await expect(connection.banner).toBeHidden()
  await expect(connection.status).toContainText('Connected')
  await restartWorkers(lab)
})
