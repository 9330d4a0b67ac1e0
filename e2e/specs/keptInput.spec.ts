// Forms drop nothing that the user did not ask them to drop.
import { expect, test } from '../fixtures/cluster.ts'
import { ActionDialog } from '../pages/actionDialog.ts'

test('a variable keeps its line breaks when it is pasted and edited', async ({ demo }) => {
  const { page, operations } = demo
  await demo.goTo('apps/shop_api')
  await demo.button('Edit settings').click()
  await demo.dialog.getByRole('button', { name: 'Add variable' }).click()
  await demo.dialog
    .getByLabel(/^Key of variable/)
    .last()
    .fill('TLS_KEY')
  await demo.dialog
    .getByLabel(/^Value of variable/)
    .last()
    .evaluate((input) => {
      const clipboardData = new DataTransfer()
      clipboardData.setData('text/plain', 'line1\nline2')
      input.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }))
    })
  await expect(demo.dialog.getByLabel(/^Value of variable/).last()).toBeFocused()
  await new ActionDialog(page).confirm('Change settings')
  await operations.expectDone('Changing settings of shop_api')

  await demo.goTo('services/shop_api/edit')
  const value = page.getByRole('textbox', { name: 'TLS_KEY', exact: true })
  await expect(value).toHaveCSS('-webkit-text-security', 'disc')
  await value.press('ControlOrMeta+End')
  await value.press('X')
  await expect(value).toHaveValue('line1\nline2X')
})

test('removing a channel or an alert rule asks first', async ({ cluster }) => {
  const screen = await cluster.open('automation/alerts')
  const { main, dialog } = screen
  await screen.button('Add…').click()
  await dialog.getByText('Webhook', { exact: true }).click()
  await dialog.getByLabel('Name', { exact: true }).fill('Chat')
  await dialog.getByLabel('Address', { exact: true }).fill('http://127.0.0.1:9/hook')
  await dialog.getByRole('button', { name: 'Add', exact: true }).click()
  await screen.button('Remove Chat').click()
  await expect(dialog.getByRole('button', { name: 'Cancel' })).toBeFocused()
  await dialog.getByRole('button', { name: 'Remove channel' }).click()
  await expect(main.getByRole('list', { name: 'Channels' })).toBeHidden()

  await screen.button('Show rules').click()
  await screen.button('Edit Node down').click()
  await dialog.getByRole('button', { name: 'Remove…' }).click()
  await dialog.getByRole('button', { name: 'Remove rule' }).click()
  await expect(screen.button('Edit Node down')).toBeHidden()
})
