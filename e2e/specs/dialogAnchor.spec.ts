// A preview can change a dialog's height at any time. These tests insert the content themselves, to control the timing.
import type { Locator } from '@playwright/test'
import { expect, test } from '../fixtures/cluster.ts'

/** Inserts content at one end of the control's form. Returns how far the control moved, before and after a frame. */
const growForm = (control: Locator, position: 'afterbegin' | 'beforeend', height: number) =>
  control.evaluate(
    async (element, options) => {
      const { top } = element.getBoundingClientRect()
      const measure = () => Math.floor(Math.abs(element.getBoundingClientRect().top - top))
      const content = document.createElement('div')
      content.style.height = `${options.height}px`
      element.closest('form')!.insertAdjacentElement(options.position, content)
      await Promise.resolve()
      const beforeFrame = measure()
      await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))
      return { beforeFrame, afterFrame: measure() }
    },
    { position, height },
  )

test.beforeEach(async ({ demo }) => {
  await demo.goTo('nodes')
  await demo.button('Manage').click()
  await demo.page.getByRole('menuitem', { name: 'Update nodes…' }).click()
  await expect(demo.dialog).toContainText('One node at a time')
})

test('a pressed control stays under the pointer when the dialog grows', async ({ demo }) => {
  const clickWhileGrowing = async (control: Locator) => {
    await control.hover()
    await demo.page.mouse.down()
    expect(await growForm(control, 'afterbegin', 30)).toEqual({ beforeFrame: 0, afterFrame: 0 })
    await demo.page.mouse.up()
  }
  await clickWhileGrowing(demo.dialog.getByRole('button', { name: 'Check for updates' }))
  await expect(demo.page.getByText('Checked 5 of 5 nodes')).toBeVisible()
  await clickWhileGrowing(demo.dialog.getByRole('button', { name: 'Cancel' }))
  await expect(demo.dialog).toBeHidden()
})

test('a dialog keeps its scroll position when it grows', async ({ demo }) => {
  const details = demo.dialog.getByText('Details', { exact: true })
  await growForm(details, 'beforeend', 1000)
  await details.click()
  await demo.page.mouse.wheel(0, 200)
  await expect(demo.dialog).toHaveJSProperty('scrollTop', 200)
  expect(await growForm(details, 'beforeend', 30)).toEqual({ beforeFrame: 0, afterFrame: 0 })
})
