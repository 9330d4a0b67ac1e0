// Service actions with their previews and progress, verified with the Docker CLI.
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

const web = (tag: string) => `registry.lab:5000/web:${tag}`
/** Docker takes a while to stop, start and monitor tasks. */
const longTimeout = { timeout: 90_000 }

test(
  'scaling shows a preview and the Docker command, then shows progress until the service converges',
  { tag: '@core' },
  async ({ cluster, docker }) => {
    await docker.run('web', web('1.0'), '--replicas', '1')
    const screen = await cluster.open('services/web')
    await screen.button('Scale…').click()
    const dialog = new ActionDialog(screen.page)
    const field = dialog.field('Replicas')
    await field.click()
    // Wait for the dialog's opening animation, which moves the field.
    await expect(dialog.root).toHaveCSS('opacity', '1')
    const position = await field.boundingBox()
    await field.fill('3')
    await expect(dialog.title).toHaveText(/web.*1.*3/)
    await expect(dialog.consequences).toContainText([/2 .*tasks/, '3 nodes'])
    // The input field must stay in place when the preview appears, because the user may still be typing.
    // The animation's last frame can still move it by a fraction of a pixel.
    expect(Math.abs((await field.boundingBox())!.y - position!.y)).toBeLessThan(2)
    await expect(dialog.commands).toHaveText(['docker service scale web=3'])
    await dialog.confirm('Scale web to 3')
    await screen.operations.expectDone('Scaling web to 3')
    await expect(screen.operations.item('Scaling web to 3')).toContainText('3 of 3')
    await expect(screen.fact('Replicas')).toHaveText('3/3')
    expect((await docker.inspect('service', 'web')).Spec.Mode.Replicated.Replicas).toBe(3)
    expect(await docker.tasks('web')).toHaveLength(3)
  },
)

test('a new image is pinned to its digest, as with the Docker CLI, and can be rolled back', async ({
  cluster,
  docker,
}) => {
  await docker.run('web', web('1.0'))
  await docker.run('oracle', web('2.0'), '--replicas', '0')
  const first = (await docker.inspect('service', 'web')).Spec.TaskTemplate.ContainerSpec.Image
  const second = (await docker.inspect('service', 'oracle')).Spec.TaskTemplate.ContainerSpec.Image
  const screen = await cluster.open('services/web')
  const dialog = new ActionDialog(screen.page)

  await screen.button('Change image…').click()
  await dialog.field('Image').fill('a b')
  await expect(dialog.field('Image')).toHaveAttribute('aria-invalid', 'true')
  await expect(dialog.root.getByRole('button', { name: /web$/ })).toBeDisabled()
  await dialog.field('Image').fill(web('2.0'))
  await expect(dialog.consequences.filter({ hasText: '1 task' })).toBeVisible()
  await expect(dialog.commands).toHaveText([`docker service update --image ${web('2.0')} web`])
  await dialog.confirm('Update web')
  await screen.operations.expectDone('Updating web to web:2.0')
  expect((await docker.inspect('service', 'web')).Spec.TaskTemplate.ContainerSpec.Image).toBe(second)
  await expect(screen.fact('Image')).toContainText('2.0')

  await screen.button('Roll back…').click()
  await expect(dialog.commands).toHaveText(['docker service rollback web'])
  await dialog.confirm('Roll web back')
  await screen.operations.expectDone('Rolling back web')
  expect((await docker.inspect('service', 'web')).Spec.TaskTemplate.ContainerSpec.Image).toBe(first)
})

test('removes a service after its name is typed', async ({ cluster, docker }) => {
  await docker.run('web', web('1.0'), '--replicas', '2')
  const screen = await cluster.open('services/web')
  await screen.button('More actions for web').click()
  await screen.page.getByRole('menuitem', { name: 'Remove' }).click()
  const dialog = new ActionDialog(screen.page)
  await expect(dialog.commands).toHaveText(['docker service rm web'])
  await expect(dialog.button('Remove web')).toBeDisabled()
  await dialog.typedName.fill('wep')
  await expect(dialog.button('Remove web')).toBeDisabled()
  await dialog.typedName.fill('web')
  await dialog.confirm('Remove web')
  await screen.operations.expectDone('Removing web')
  await expect(screen.page).toHaveURL(/\/services$/)
  expect(await docker.list('service', 'ls')).toEqual([])
})

test('several services are scaled and removed at once', async ({ cluster, docker }) => {
  for (const name of ['alpha', 'beta', 'gamma']) await docker.run(name, web('1.0'))
  const screen = await cluster.open('services')
  const services = screen.table('Services')
  await services.checkbox('alpha').click()
  await services.checkbox('gamma').click()
  await services.bulkAction('Scale…').click()
  const dialog = new ActionDialog(screen.page)
  await dialog.field('Replicas per service').fill('2')
  await expect(dialog.commands).toHaveText(['docker service scale alpha=2', 'docker service scale gamma=2'])
  await dialog.confirm('Scale 2 services')
  await expect(services.row('alpha')).toContainText('2/2', longTimeout)
  await expect(services.row('gamma')).toContainText('2/2', longTimeout)
  await expect(services.row('beta')).toContainText('1/1')

  await services.bulkAction('Remove…').click()
  await dialog.typedName.fill('2 services')
  await dialog.confirm('Remove 2 services')
  await expect(services.rows).toHaveCount(1)
  await expect
    .poll(async () => (await docker.list('service', 'ls')).map((each) => each.Name))
    .toEqual(['beta'])
})
