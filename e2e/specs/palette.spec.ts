// Some commands in the command palette work by clicking a button on a page. They find the button by name, so
// this test checks that those buttons exist.
import { address } from '../../src/renderer/api/pageUrls.ts'
import { pageButtons } from '../../src/renderer/features/palette/pageButtons.ts'
import { expect, test } from '../fixtures/swarmdeck.ts'

test.use({ hostArgs: ['--demo'] })

test('the palette finds and clicks page buttons', { tag: '@core' }, async ({ swarmdeck }) => {
  test.slow()
  const page = await swarmdeck.open()
  await expect(page).toHaveURL(/#\/c\//)
  const connectionId = decodeURIComponent(/#\/c\/([^/]+)/.exec(page.url())?.[1] ?? '')
  for (const { label, page: place, buttonLabel } of pageButtons) {
    if (buttonLabel === undefined) continue
    await page.evaluate((hash) => (location.hash = hash), place(connectionId))
    const button = page.getByRole('main').getByRole('button', { name: buttonLabel, exact: true })
    await expect(button, label).toBeVisible()
  }
  await page.evaluate((hash) => (location.hash = hash), address.services(connectionId))
  const filter = page.getByRole('main').getByRole('textbox', { name: /^Filter/ })
  // Type the first letter of the query before the palette has rendered, while another text field still has
  // the focus.
  await filter.evaluate(async (field) => {
    for (const key of [{ key: 'k', code: 'KeyK', ctrlKey: true }, { key: 'f' }]) {
      field.dispatchEvent(new KeyboardEvent('keydown', { ...key, bubbles: true }))
      await new Promise((resolve) => queueMicrotask(() => resolve(null)))
    }
  })
  await page.keyboard.type('ree space')
  await expect(page.getByRole('dialog').getByRole('textbox')).toHaveValue('free space')
  await expect(page.getByRole('dialog').getByText('Free space…')).toBeVisible()
  await page.keyboard.press('Enter')
  await expect(page.getByRole('dialog', { name: /^Free / })).toContainText('Unused images')
})
