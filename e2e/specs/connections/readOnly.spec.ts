// On a read-only connection, every control that changes something is disabled and says why.
import { type Locator } from '@playwright/test'
import { expect, screenOf, test } from '../../fixtures/connect.ts'
import { Cluster } from '../../pages/cluster.ts'

const web = 'registry.lab:5000/web:1.0'
const readOnlyReason = /read-only/i

test('a read-only connection disables actions on every page until changes are allowed', async ({
  swarmdeck,
  swarm,
  docker,
}) => {
  const id = await swarmdeck.save({ name: 'watch', readOnly: true, endpoint: swarm.endpoint })
  await docker.run('ro-web', web)
  const cluster = await new Cluster(swarmdeck, id).open('services/ro-web')
  const { welcome, connection } = screenOf(cluster.page)
  await expect(connection.header.getByText('Read-only', { exact: true })).toBeVisible()
  await expect(cluster.title).toContainText('ro-web')

  for (const name of ['Scale…', 'Change image…', 'Restart…', 'Roll back…'])
    await expectDisabled(cluster.button(name))
  await cluster.button('More actions for ro-web').click()
  await expect(cluster.page.getByRole('menu')).toContainText(readOnlyReason)
  await expect(cluster.page.getByRole('menuitem', { name: 'Remove…' })).toBeDisabled()
  await cluster.page.getByRole('menu').press('Escape')
  await cluster.button('Scale…').hover()
  await expect(cluster.page.getByRole('tooltip')).toContainText(readOnlyReason)
  await cluster.button('Scale…').click({ force: true })
  await expect(cluster.dialog).toBeHidden()

  await cluster.go('Services')
  await expectDisabled(cluster.button('New service').first())
  const services = cluster.table('Services')
  await services.checkbox('ro-web').click()
  for (const name of ['Scale…', 'Restart…', 'Roll back…', 'Remove…'])
    await expectDisabled(services.bulkAction(name))

  await cluster.goTo('services/new')
  await expectDisabled(cluster.button('Create service'))
  await cluster.goTo('nodes/node2')
  for (const name of ['Drain…', 'Pause…']) await expectDisabled(cluster.button(name))
  await cluster.tab('Details').click()
  await expectDisabled(cluster.button('Save labels…'))

  await welcome.show()
  await expect(welcome.card('watch')).toContainText('Read-only')
  await welcome.choose('watch', 'Allow changes')
  await expect(welcome.card('watch')).not.toContainText('Read-only')
  await cluster.goTo('services/ro-web')
  await cluster.button('Scale…').click()
  await cluster.dialog.getByRole('textbox', { name: 'Replicas' }).fill('2')
  await cluster.dialog.getByRole('button', { name: 'Scale ro-web' }).click()
  await expect
    .poll(async () => (await docker.inspect('service', 'ro-web')).Spec.Mode.Replicated.Replicas)
    .toBe(2)
})

/** Asserts that the button is disabled, and that its accessible description gives the reason. */
async function expectDisabled(button: Locator): Promise<void> {
  await expect(button).toHaveAttribute('aria-disabled', 'true')
  await expect(button).toHaveAccessibleDescription(readOnlyReason)
}
