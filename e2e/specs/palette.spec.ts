// The palette finds buttons, panels and tabs by name, so these tests compare its tables with the real pages.
import { address } from '#api/pageUrls.ts'
import { pageButtons } from '../../src/renderer/features/palette/pageButtons.ts'
import { expect, test } from '../fixtures/swarmdeck.ts'
import type { Page } from '@playwright/test'
import * as objectPages from '../../src/renderer/features/palette/objectPages.ts'
import { clusterPanels, settingsPanels } from '../../src/renderer/features/palette/pagePanels.ts'
import { Screen } from '../pages/cluster.ts'

test.use({ hostArgs: ['--demo'] })

test('the palette finds and clicks page buttons', { tag: '@core' }, async ({ swarmdeck }) => {
  test.slow()
  const page = await swarmdeck.open()
  await expect(page).toHaveURL(/#\/c\//)
  const connectionId = decodeURIComponent(/#\/c\/([^/]+)/.exec(page.url())?.[1] ?? '')
  for (const { label, page: place, buttonLabel } of pageButtons) {
    if (buttonLabel === undefined) continue
    await page.evaluate((hash) => (location.hash = hash), place(connectionId))
    await expectButtons(page, [buttonLabel].flat(), label)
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

test('the palette opens every tab of an object', async ({ swarmdeck }) => {
  test.slow()
  const screen = await Screen.ofOverview(await swarmdeck.open())
  for (const [route, name] of [
    ['services/shop_api', 'shop_api'],
    ['stacks/shop', 'shop'],
    ['nodes/demo-node1', 'demo-node1'],
    ['services/shop_api/tasks/1', 'shop_api.1'],
  ] as const) {
    await screen.goTo(route)
    await expect(screen.title).toHaveText(name)
    const tabs = (await screen.main.getByRole('tab').allInnerTexts()).map((tab) => tab.replace(/\s*\d*$/, ''))
    expect(tabs.length).toBeGreaterThan(3)
    // In reverse, because the first tab is already open. The palette opens a terminal in the dock instead of its tab.
    for (const tab of tabs.filter((each) => each !== 'Terminal').toReversed()) {
      await choose(screen.page, `${name} ${tab}`)
      await expect(screen.tab(tab), `${name} ${tab}`).toHaveAttribute('aria-selected', 'true')
      await expect(screen.title).toHaveText(name)
    }
  }
})

test('the palette knows the panels and the buttons of objects', async ({ swarmdeck }) => {
  test.slow()
  const page = await swarmdeck.open()
  await page.setViewportSize({ width: 1024, height: 740 })
  const screen = await Screen.ofOverview(page)
  const id = decodeURIComponent(/#\/c\/([^/]+)/.exec(page.url())?.[1] ?? '')
  const open = (url: string) => page.evaluate((hash) => (location.hash = hash), url)
  const section = (name: string) => screen.main.locator('h2, h3, summary').getByText(name, { exact: true })

  const panels = [
    ...clusterPanels.map((panel) => ({ ...panel, url: panel.page(id) })),
    ...settingsPanels
      .filter(({ onlyIn }) => onlyIn !== 'browser')
      .map((panel) => ({ ...panel, url: address.settings })),
  ]
  for (const [url, known] of Map.groupBy(panels, (panel) => panel.url)) {
    await open(url)
    const headings = known.map(({ label, heading = label }) => heading)
    // These panels are hidden while they are empty.
    for (const heading of headings.filter((each) => each !== 'Git servers' && each !== 'History'))
      await expect.soft(section(heading), url).toBeAttached()
    if (url === address.cluster(id) || url === address.settings)
      expect.soft(headings).toEqual(expect.arrayContaining(await screen.main.locator('h2').allTextContents()))
  }

  for (const [pages, name] of [
    [objectPages.servicePages, 'shop_api'],
    [objectPages.stackPages, 'shop'],
    [objectPages.appPages, 'shop_web'],
    [objectPages.configPages, 'monitoring_prometheus-yml'],
    [objectPages.volumePages, 'auth_db-data'],
    [objectPages.networkPages, 'ingress'],
  ] as const) {
    for (const { label, to, heading, buttons, isInMenu } of pages) {
      await open(to(id, name))
      const menu = isInMenu ? [`More actions for ${name}`] : []
      if (buttons !== undefined) await expectButtons(page, [...menu, ...buttons], `${label} ${name}`)
      // A service shows only the sections that have settings.
      if (heading !== undefined && pages !== objectPages.servicePages)
        await expect.soft(section(heading), `${label} ${name}`).toBeVisible()
    }
  }

  await choose(page, 'hotkeys')
  await expect(screen.region('Keyboard')).toBeFocused()
  await expect(section('Keyboard')).toBeInViewport()
  await screen.goTo('overview')
  await choose(page, 'raft and scheduling')
  await expect(screen.region('Raft and scheduling')).toBeFocused()
  await choose(page, 'shop_api environment')
  await expect(section('Environment').locator('..')).toBeFocused()
  await choose(page, 'export shop_api')
  await expect(page.getByRole('dialog', { name: 'shop_api as a stack file' })).toBeVisible()
})

async function choose(page: Page, query: string): Promise<void> {
  const field = page.getByRole('textbox', { name: 'Search or run a command' })
  await page.keyboard.press('Control+k')
  await field.fill(query)
  await field.press('Enter')
  await expect(field).toBeHidden()
}

/** Expects a button, or a menu's button and one of its items. */
async function expectButtons(
  page: Page,
  [name = '', item]: readonly string[],
  message: string,
): Promise<void> {
  const button = page.getByRole('main').getByRole('button', { name, exact: true }).first()
  await expect(button, message).toBeVisible()
  if (item === undefined) return
  await button.click()
  await expect(page.getByRole('menuitem', { name: item, exact: true }), message).toBeVisible()
  await page.keyboard.press('Escape')
}
