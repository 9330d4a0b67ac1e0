// Measures cut-off text and overlaps on every page and tab of the demo swarm.
import type { Locator, Page } from '@playwright/test'
import { expect, test } from '../fixtures/cluster.ts'
import { AddNodeDialog } from '../pages/addNodeDialog.ts'
import { demoRoutes, waitUntilLoaded } from '../pages/demoRoutes.ts'
import { findCoveredControls, measureText } from '../pages/layoutFaults.ts'
import { StackScreen } from '../pages/stackScreen.ts'
import { Welcome } from '../pages/welcome.ts'

const WIDE = { width: 1360, height: 860 }
const SMALLEST = { width: 1024, height: 700 }
/** The wide window at 200% zoom, in CSS pixels. */
const ZOOMED = { width: 680, height: 430 }
/** A role, a node name or an image tag. */
const ESSENTIAL_TEXT = /^(Leader|Manager|Worker|Volume on|demo-node\d(, \S+)*|v?\d+\.\d\S*|latest)$/

async function checkLayout(page: Page, label: string): Promise<void> {
  for (const size of [ZOOMED, SMALLEST, WIDE]) {
    await page.setViewportSize(size)
    await waitUntilLoaded(page)
    const findFaults = async () => {
      // A resize can move a chart under the pointer, and its tooltip covers the axis.
      await page.mouse.move(0, 0)
      const { cutOff, overlapping } = await page.evaluate(measureText)
      return [
        ...overlapping,
        ...(size === WIDE
          ? cutOff.filter((text) => ESSENTIAL_TEXT.test(text))
          : await page.evaluate(findCoveredControls)),
      ]
    }
    // Tables adjust their columns a frame after the resize.
    await page.evaluate(
      () => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))),
    )
    await expect
      .configure({ soft: true, timeout: 15_000 })
      .poll(findFaults, `${label} at ${size.width} px`)
      .toEqual([])
  }
}

const measureOverflow = (locator: Locator) =>
  locator.evaluate((box) => Math.max(box.scrollWidth - box.clientWidth, box.scrollHeight - box.clientHeight))

test('nothing overlaps, and no role, node name or image tag is cut off', async ({ swarmdeck }) => {
  test.setTimeout(600_000)
  const page = await swarmdeck.open()
  await checkLayout(page, 'welcome')
  const screen = await new Welcome(page).openDemo()
  for (const route of demoRoutes) {
    await screen.goTo(route)
    await checkLayout(page, route)
    const tabs = await screen.main.getByRole('tab').allInnerTexts()
    for (const tab of tabs.slice(1)) {
      // A tab may open a separate page without the other tabs.
      await expect(async () => {
        if (!(await screen.tab(tab).isVisible())) await screen.goTo(route)
        await screen.tab(tab).click({ timeout: 5_000 })
      }).toPass()
      await checkLayout(page, `${route}, ${tab}`)
    }
  }
})

test('logs show the whole names of global tasks and their nodes', async ({ demo }) => {
  await demo.page.setViewportSize(WIDE)
  for (const route of ['nodes/demo-node1', 'services/monitoring_node-exporter']) {
    await demo.goTo(route)
    await demo.tab('Logs').click()
    const name = demo.main.getByRole('region', { name: 'Log lines' }).getByTitle(/node-exporter/)
    expect.soft(await measureOverflow(name.first()), route).toBe(0)
    const { cutOff } = await demo.page.evaluate(measureText)
    expect
      .soft(
        cutOff.filter((text) => /^\S*demo-node\d$/.test(text)),
        route,
      )
      .toEqual([])
  }
})

test('the last chart can be scrolled into view in a short window', async ({ demo }) => {
  await demo.page.setViewportSize({ ...SMALLEST, height: 660 })
  await demo.goTo('nodes/demo-node1')
  await demo.tab('Metrics').click()
  const chart = demo.main.getByRole('region', { name: 'Network' })
  await chart.hover({ position: { x: 5, y: 5 } })
  await demo.page.mouse.wheel(0, 500)
  await expect(chart).toBeInViewport({ ratio: 0.99 })
})

test('at 200% zoom, the sidebar collapses and commands are shown whole', async ({ demo }) => {
  const { page, main } = demo
  await page.setViewportSize(ZOOMED)
  const sidebar = page.getByRole('navigation', { name: 'Cluster pages' })
  await expect.poll(() => sidebar.evaluate((box) => box.clientWidth)).toBeLessThan(56)

  await demo.go('Nodes')
  const addNode = new AddNodeDialog(page)
  await addNode.open('With a join command')
  expect.soft(await measureOverflow(addNode.joinCommand)).toBe(0)
  await page.keyboard.press('Escape')

  await demo.goTo('storage/+new')
  await demo.button('No NFS server yet?').click()
  const exportCommands = main.getByRole('group', { name: 'Commands for the NFS host' })
  expect.soft(await measureOverflow(exportCommands)).toBe(0)

  await demo.goTo('deploy')
  await main.locator('textarea').fill(`docker run ${'-v /srv/kuma/data:/app/data '.repeat(6)}nginx:1.27`)
  expect.soft(await measureOverflow(main.locator('textarea'))).toBe(0)
})

test('a long error does not squeeze the heading of a deploy', async ({ demo }) => {
  const stack = new StackScreen(demo)
  await demo.goTo('deploy')
  await stack.planTemplate('Uptime Kuma', 'kuma')
  await checkLayout(demo.page, 'plan')
  await stack.deploy('kuma')
  await expect(stack.outcome).toHaveAttribute('data-state', 'converged')
  await stack.outcome.evaluate((box) =>
    box.lastElementChild?.prepend('invalid endpoint settings: '.repeat(25)),
  )
  expect((await stack.outcome.getByText('kuma is deployed').boundingBox())?.height).toBe(20)
  await checkLayout(demo.page, 'deploy result')
})
