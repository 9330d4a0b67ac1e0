// Restoring a removed stack, on the demo swarm.
import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

const slow = { timeout: 60_000 }

test('restores a removed stack from its page', async ({ demo }) => {
  test.slow()
  const { page } = demo
  const dialog = new ActionDialog(page)
  await expect(demo.title).toBeVisible()
  await page.keyboard.press('Control+K')
  await page.keyboard.type('restore a cluster')
  await demo.dialog.getByText('Restore a cluster…').click()
  await expect(dialog.root.getByRole('combobox', { name: 'What to restore' })).toHaveValue(
    /^Everything/,
    slow,
  )
  await dialog.cancel.click()

  await demo.goTo('stacks/auth')
  await demo.chooseAction('Remove…')
  await dialog.typedName.fill('auth')
  await dialog.root.getByRole('button', { name: /^Remove/ }).click()
  await demo.operations.expectDone('Removing')

  await expect(demo.title).toHaveText('Stacks')
  await demo.goTo('stacks/auth/history')
  await demo.button('Restore from a backup…').click()
  await dialog.field('auth_db-password').fill('the password', slow)
  // The stack's volumes still exist after the stack is removed, and the restore never overwrites them.
  await expect(dialog.root).toContainText('already has a volume')
  await dialog.root.getByRole('checkbox', { name: /^Continue/ }).check()
  await dialog.confirm('Restore')
  await demo.operations.expectDone('Restoring stack auth')
  await demo.tab('Services').click()
  await expect(demo.table('Services of auth').row('auth_db')).toBeVisible()
})
