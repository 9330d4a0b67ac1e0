// Metrics: live values in tables, and history in charts that share a crosshair.
import { expect, test } from '../fixtures/swarmdeck.ts'
import { Screen } from '../pages/cluster.ts'

test('shows a node’s metrics in its table row and in charts', async ({ swarmdeck }) => {
  const endpoint = { kind: 'demo', nodes: 3, services: 12 } as const
  const id = await swarmdeck.save({ name: 'measured', endpoint })
  const screen = new Screen(await swarmdeck.open(`/c/${id}/nodes`), id)
  const errors: string[] = []
  screen.page.on('pageerror', (error) => errors.push(error.message))
  const nodes = screen.table('Nodes')
  for (const column of ['cpuShare', 'memoryShare', 'diskShare'])
    await expect(nodes.row('demo-node2').locator(`[data-column=${column}]`)).toContainText(/\d ?%/)
  // Rows are not re-sorted while the pointer is over the table, even if their values change.
  await nodes.header('CPU').click()
  const order = await nodes.rows.allInnerTexts()
  const names = (texts: readonly string[]) => texts.map((text) => /demo-node\d/.exec(text)?.[0])
  await expect(async () => expect(await nodes.rows.allInnerTexts()).not.toEqual(order)).toPass()
  expect(names(await nodes.rows.allInnerTexts())).toEqual(names(order))

  await nodes.row('demo-node2').getByRole('link', { name: 'demo-node2' }).click()
  await screen.tab('Metrics').click()
  await screen.main.getByText('15 min', { exact: true }).click()
  const cpu = screen.main.getByRole('slider', { name: 'CPU of demo-node2 over time' })
  const memory = screen.main.getByRole('slider', { name: 'Memory of demo-node2 over time' })
  await expect(cpu).toHaveAttribute('aria-valuetext', /\d ?%$/)
  await expect(cpu.locator('canvas')).toBeVisible()

  // All charts share the crosshair position.
  await cpu.focus()
  await screen.page.keyboard.press('Home')
  const timeOf = async (chart: typeof cpu) => (await chart.getAttribute('aria-valuetext'))?.split(': ')[0]
  const first = await timeOf(cpu)
  expect(await timeOf(memory)).toBe(first)

  const box = await memory.boundingBox()
  if (box === null) throw new Error('The chart has no size.')
  const { mouse } = screen.page
  await mouse.move(box.x + box.width * 0.4, box.y + 20)
  await mouse.down()
  await mouse.move(box.x + box.width * 0.7, box.y + 30, { steps: 4 })
  await mouse.up()
  await expect(screen.button('Show all')).toBeVisible()
  await cpu.focus()
  await screen.page.keyboard.press('Escape')
  await expect(screen.button('Show all')).toBeHidden()
  expect(errors).toEqual([])
})
