// Checks that no cell, panel or sticky header covers the center of a visible control. Visits every page and
// tab of the demo swarm. Uses the smallest window size, because overlaps are most likely at that size.
import { expect, test } from '../fixtures/swarmdeck.ts'
import { Welcome } from '../pages/welcome.ts'
import { demoRoutes, waitUntilLoaded } from '../pages/demoRoutes.ts'

/** Runs in the page. Returns one line for each covered control. */
function findCoveredControls(): string[] {
  const controls = 'a[href], button, input, select, textarea, summary, [role=button], [role=tab]'
  const nameOf = (element: Element): string =>
    (element.getAttribute('aria-label') ?? element.textContent ?? '').trim().slice(0, 60)
  return [...document.querySelectorAll(controls)].flatMap((control) => {
    const isVisible = control.checkVisibility({ opacityProperty: true, visibilityProperty: true })
    if (!isVisible || control.closest('[inert], [aria-hidden=true]') !== null) return []
    // A table cell may clip a link. Focusing the link makes it visible.
    if (control instanceof HTMLAnchorElement && control.closest('td') !== null) control.focus()
    control.scrollIntoView({ block: 'center', inline: 'center' })
    const box = [...control.getClientRects()].find(({ width, height }) => width > 3 && height > 3)
    // Ignore controls above the viewport. The skip-to-content link stays there until it receives focus.
    if (box === undefined || box.bottom < 0) return []
    const hit = document.elementFromPoint(box.left + box.width / 2, box.top + box.height / 2)
    if (hit !== null && (control.contains(hit) || hit.closest('label')?.contains(control) === true)) return []
    return [`${nameOf(control)} is covered by ${hit === null ? 'the edge' : `${hit.tagName} ${nameOf(hit)}`}`]
  })
}

test('no control is covered by another element', async ({ swarmdeck }) => {
  test.setTimeout(300_000)
  const page = await swarmdeck.open()
  await page.setViewportSize({ width: 1024, height: 700 })
  const found: string[] = []
  const check = async (label: string): Promise<void> => {
    await waitUntilLoaded(page)
    found.push(...(await page.evaluate(findCoveredControls)).map((each) => `${label}: ${each}`))
  }
  await check('welcome')
  const screen = await new Welcome(page).openDemo()
  for (const route of demoRoutes) {
    await screen.goTo(route)
    await check(route)
    const tabs = await screen.main.getByRole('tab').allInnerTexts()
    for (const tab of tabs.slice(1)) {
      // Clicking a stack's files tab opens a separate page without the other tabs. If the next tab is
      // missing, return to the original page first.
      await expect(async () => {
        if (!(await screen.tab(tab).isVisible())) await screen.goTo(route)
        await screen.tab(tab).click({ timeout: 5_000 })
      }).toPass()
      await check(`${route}, ${tab}`)
    }
  }
  expect(found.join('\n')).toBe('')
})
