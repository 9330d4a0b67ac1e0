// Backs up the demo swarm's cluster definition, and checks whether the backup is complete.
import { expect, test } from '../../fixtures/cluster.ts'

test('testing a backup reports whether it is complete and what is missing', async ({ demo }) => {
  const { dialog, page } = demo
  await demo.goTo('backups')
  await demo.main.getByText('Advanced', { exact: true }).click()
  const definitions = demo.main.getByRole('table', { name: 'Cluster definitions' })
  await expect(definitions).toContainText('Without secret values', { timeout: 60_000 })

  await demo.button('Back up all…').click()
  await expect(dialog).toContainText('stack files and secrets to Demo disk')
  await dialog.getByRole('button', { name: 'Back up all data' }).click()
  await expect(definitions).toContainText('Complete', { timeout: 60_000 })
  await definitions.getByRole('button', { name: 'Test…' }).press('Enter')
  await dialog.getByRole('button', { name: 'Test the backup' }).click()
  await expect(definitions).not.toContainText('never', { timeout: 60_000 })
  await expect(definitions).toContainText('Complete')

  await demo.button('Actions for auth_db').click()
  await page.getByRole('menuitem', { name: 'Remove backups…' }).click()
  await dialog.getByRole('checkbox', { name: 'Select all' }).check()
  await dialog.getByRole('button', { name: /^Remove \d+ backups…$/ }).click()
  await dialog.getByRole('button', { name: /^Remove \d+ backups$/ }).click()
  await expect(definitions).toContainText('1 item missing')
  await definitions.getByRole('button', { name: 'Test…' }).press('Enter')
  await expect(dialog).toContainText('auth_db has no usable backup.')
})
