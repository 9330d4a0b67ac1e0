import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'
import { StackScreen } from '../../pages/stackScreen.ts'

test('duplicates a stack to the same and to another cluster', async ({ cluster, demo }) => {
  const { page, dialog } = demo
  const editor = new StackScreen(demo)
  const name = dialog.getByRole('textbox', { name: 'Name' })
  const openDialog = async (stack = 'auth') => {
    await demo.goTo(`stacks/${stack}`)
    await demo.button(`More actions for ${stack}`).click()
    await page.getByRole('menuitem', { name: 'Duplicate…' }).click()
    await name.fill(stack)
  }
  await openDialog()
  await name.press('Enter')
  await expect(dialog).toContainText('already exists')
  await name.fill('staging')
  await name.press('Enter')
  await expect(editor.code).toContainText('A copy of auth')
  await editor.plan()
  await demo.button('Create secret staging_db-password…').click()
  await dialog.getByRole('textbox', { name: 'Value' }).fill('new password')
  await dialog.getByRole('button', { name: /^Create/ }).click()
  await editor.deploy('staging')
  await expect(editor.outcome).toHaveAttribute('data-state', 'converged', { timeout: 30_000 })

  await openDialog('monitoring')
  await dialog.getByRole('combobox', { name: 'Cluster' }).click()
  await page.getByRole('option', { name: 'lab' }).click()
  await name.press('Enter')
  await expect(dialog).toContainText('The copy also mounts /proc')
  await dialog.getByRole('button', { name: 'Continue' }).click()
  await editor.plan()
  expect(page.url()).toContain(cluster.id)
  await expect(editor.item('grafana')).toBeVisible()
})

test('join tokens and a new NFS volume are one click away', async ({ demo }) => {
  const worker = demo.dialog.getByRole('region', { name: 'Worker' })
  const showToken = async (path: string) => {
    await demo.goTo(path)
    await demo.button('Join tokens…').click()
    await worker.getByRole('button', { name: 'Show the token' }).click()
    await expect(worker).toContainText(/SWMTKN-1-\w+-\w+ /)
    return worker.innerText()
  }
  const before = await showToken('nodes')
  await worker.getByRole('button', { name: 'Rotate…' }).click()
  await new ActionDialog(demo.page).confirm('Rotate token')
  await expect(demo.dialog).toBeHidden()
  expect(await showToken('cluster')).not.toBe(before)
  await demo.dialog.getByRole('button', { name: 'Close' }).click()

  await demo.goTo('storage')
  await demo.main.getByRole('link', { name: 'New NFS volume' }).click()
  await expect(demo.main.getByRole('radio', { name: 'NFS' })).toBeChecked()
})
