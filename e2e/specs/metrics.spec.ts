// Measured figures: live in the tables, over time in charts under one cross-hair.
import { expect, test } from '../fixtures/swarmdeck.ts'
import { Screen } from '../pages/cluster.ts'

test('a node’s figures are read in its row and over time in its charts', async ({ swarmdeck }) => {
  const endpoint = { kind: 'demo', nodes: 3, services: 12 } as const
  const id = await swarmdeck.save({ name: 'measured', endpoint })
  const screen = new Screen(await swarmdeck.open(`/c/${id}/nodes`), id)
  const errors: string[] = []
  screen.page.on('pageerror', (error) => errors.push(error.message))
  const nodes = screen.table('Nodes')
  for (const column of ['cpuShare', 'memoryShare', 'diskShare'])
    await expect(nodes.row('demo-node2').locator(`[data-column=${column}]`)).toContainText(/\d ?%/)
  // No order of its own while the pointer is in the table: the one that was asked for last stays.
  await nodes.head('CPU').click()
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

  // The cross-hair of one chart is that of all.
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
