import { expect, test } from '../../fixtures/cluster.ts'
import { ActionDialog } from '../../pages/actionDialog.ts'

test('stops a stack from its page, and starts it from the palette', async ({ demo }) => {
  const { page, main, operations } = demo
  const dialog = new ActionDialog(page)
  await demo.goTo('stacks/auth')
  await demo.button('Stop…').click()
  await dialog.confirm('Stop auth')
  await operations.expectDone('Stopping auth')
  await expect(demo.fact('Tasks')).toContainText('0/0')
  await expect(demo.button('Start…')).toBeEnabled()
  await expect(demo.button('Stop…')).toBeHidden()
  await expect(main.getByText('Running', { exact: true })).toHaveCount(0)

  await page.keyboard.press('ControlOrMeta+k')
  await page.keyboard.type('start auth')
  await demo.dialog.getByText('Start auth…').click()
  await dialog.confirm('Start auth')
  await operations.expectDone('Starting auth')
  await expect(main.getByText('Stopped', { exact: true })).toHaveCount(0)
})
