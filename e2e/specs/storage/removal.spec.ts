// Listing and removing a volume, verified with the Docker CLI.
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

test(
  'lists a volume created with the Docker CLI, and removes it after its name is typed',
  { tag: '@core' },
  async ({ cluster, docker }) => {
    await docker('node1', 'volume', 'create', 'spare')
    const screen = await cluster.open('storage')
    await screen.table('Volumes').row('spare').getByRole('link', { name: 'spare' }).click()
    await expect(screen.title).toHaveText('spare')
    await screen.button('Remove…').click()
    const dialog = new ActionDialog(screen.page)
    await dialog.typedName.fill('spare')
    await dialog.confirm('Remove spare')
    await screen.operations.expectDone('Removing spare')
    expect(await docker('node1', 'volume', 'ls', '-q')).toBe('')
  },
)
