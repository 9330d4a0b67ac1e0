// A volume on the screen, until nobody needs it. The docker command line is the oracle.
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

test(
  'a volume that docker made is listed, and removed by its name',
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
