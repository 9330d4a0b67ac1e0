// Every control that is seen is what the mouse hits at its centre: no cell, panel or sticky head lies over it. On the demo
// swarm, on every page and tab, in the smallest window, where room is scarcest.
import type { Page } from '@playwright/test'
import { expect, test } from '../fixtures/swarmdeck.ts'
import { Welcome } from '../pages/connectWelcome.ts'

const places = [
  'overview',
  'topology',
  'alerts',
  'nodes',
  'nodes/network-test',
  'nodes/demo-node1',
  'services',
  'services/shop_api',
  'services/shop_api/tasks/1',
  'services/shop_api/edit',
  'services/new',
  'logs?service=shop_api&service=shop_web',
  'stacks',
  'stacks/shop',
  'stacks/shop/edit',
  'stacks/+new',
  'apps',
  'apps/shop_web',
  'apps/+new',
  'storage',
  'storage/+new',
  'storage/+backups',
  'storage/+shares',
  'secrets',
  'secrets/config/monitoring_prometheus-yml',
  'networks',
  'networks/ingress',
  'images',
  'activity',
  'automation',
  'cluster',
  'cluster/recovery',
]

/** What lies over the centre of a control, a line each. */
function covered(): string[] {
  const controls = 'a[href], button, input, select, textarea, summary, [role=button], [role=tab]'
  const nameOf = (element: Element): string =>
    (element.getAttribute('aria-label') ?? element.textContent ?? '').trim().slice(0, 60)
  return [...document.querySelectorAll(controls)].flatMap((control) => {
    const isSeen = control.checkVisibility({ opacityProperty: true, visibilityProperty: true })
    if (!isSeen || control.closest('[inert], [aria-hidden=true]') !== null) return []
    // What a cell cuts off comes into sight with the focus.
    if (control instanceof HTMLAnchorElement && control.closest('td') !== null) control.focus()
    control.scrollIntoView({ block: 'center', inline: 'center' })
    const box = [...control.getClientRects()].find(({ width, height }) => width > 3 && height > 3)
    // Above the window: the link for the keyboard that comes down when it has the focus.
    if (box === undefined || box.bottom < 0) return []
    const hit = document.elementFromPoint(box.left + box.width / 2, box.top + box.height / 2)
    if (hit !== null && (control.contains(hit) || hit.closest('label')?.contains(control) === true)) return []
    return [`${nameOf(control)} lies under ${hit === null ? 'the edge' : `${hit.tagName} ${nameOf(hit)}`}`]
  })
}

test('every control is what the mouse hits', async ({ swarmdeck }) => {
  test.setTimeout(300_000)
  const page = await swarmdeck.open()
  await page.setViewportSize({ width: 1024, height: 700 })
  const found: string[] = []
  const look = async (where: string): Promise<void> => {
    await isRead(page)
    found.push(...(await page.evaluate(covered)).map((each) => `${where}: ${each}`))
  }
  await look('welcome')
  const screen = await new Welcome(page).openDemo()
  for (const place of places) {
    await screen.goTo(place)
    await look(place)
    const tabs = await screen.main.getByRole('tab').allInnerTexts()
    for (const tab of tabs.slice(1)) {
      // The files of a stack are a page of their own, which may still be opening.
      await expect(async () => {
        if (!(await screen.tab(tab).isVisible())) await screen.goTo(place)
        await screen.tab(tab).click({ timeout: 5_000 })
      }).toPass()
      await look(`${place}, ${tab}`)
    }
  }
  expect(found.join('\n')).toBe('')
})

/** Nothing on the page is still being read. */
async function isRead(page: Page): Promise<void> {
  await expect(
    page.getByRole('main').getByRole('status', { name: /^(Reading|Loading|Computing)/ }),
  ).toHaveCount(0)
}
