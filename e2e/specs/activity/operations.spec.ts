// Tests reloading during an operation, undoing an operation, conflicts between users, and the Activity page.
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

const web = 'registry.lab:5000/web:1.0'

test(
  'operations survive a reload, can be undone, and are listed in Activity',
  { tag: '@core' },
  async ({ cluster, docker }) => {
    await docker.run('web', web, '--update-delay', '2s', '--replicas', '2')
    const screen = await cluster.open('services/web')
    await expect(screen.fact('Replicas')).toHaveText('2/2')
    const dialog = new ActionDialog(screen.page)
    await screen.button('Restart…').click()
    await dialog.confirm('Restart web')
    await expect(screen.operations.item('Restarting web')).toContainText('of 2')
    await screen.page.reload()
    // Look in the expanded list. The restart may have finished during the reload, in which case the collapsed
    // tray does not show it.
    await screen.operations.expand()
    await expect(screen.operations.entry('Restarting web')).toContainText('Done', { timeout: 90_000 })
    await screen.operations.collapse()

    await screen.button('Scale…').click()
    await dialog.field('Replicas').fill('1')
    await dialog.confirm('Scale web to 1')
    await screen.operations.expectDone('Scaling web to 1')
    await screen.operations.expand()
    await expect(screen.operations.entry('Scaling web to 1')).toContainText('Done')
    await screen.operations.undo('Scaling web to 1').click()
    await expect(dialog.title).toHaveText(/web.*1.*2/)
    await dialog.confirm('Scale web to 2')
    await screen.operations.expectDone('Scaling web to 2')
    expect((await docker.inspect('service', 'web')).Spec.Mode.Replicated.Replicas).toBe(2)

    await screen.operations.collapse()
    await screen.go('Activity')
    await screen.main.getByText('Swarmdeck actions', { exact: true }).click()
    const entry = screen.main.getByRole('listitem').filter({ hasText: '2 replicas' })
    await expect(entry).toContainText('web')
    await expect(entry.getByRole('img', { name: 'Done' })).toBeVisible()
  },
)

test('reports a concurrent change before applying an action', async ({ cluster, docker }) => {
  await docker.run('web', web)
  const screen = await cluster.open('services/web')
  await screen.button('Scale…').click()
  const dialog = new ActionDialog(screen.page)
  await dialog.field('Replicas').fill('3')
  await expect(dialog.title).toHaveText(/web.*1.*3/)
  await docker('node1', 'service', 'scale', '--detach', 'web=2')
  await expect(dialog.error).toHaveAttribute('data-code', 'engine.conflict')
  await expect(dialog.button('Scale web to 3')).toBeDisabled()
  expect((await docker.inspect('service', 'web')).Spec.Mode.Replicated.Replicas).toBe(2)
  await dialog.recheck.click()
  await expect(dialog.title).toHaveText(/web.*2.*3/)
  await dialog.confirm('Scale web to 3')
  await screen.operations.expectDone('Scaling web to 3')
  expect((await docker.inspect('service', 'web')).Spec.Mode.Replicated.Replicas).toBe(3)
})
