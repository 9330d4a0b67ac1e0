import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import { task } from '#testing/renderer/apiFixtures.ts'
import { renderCluster } from '#testing/renderer/renderCluster.tsx'
import { TaskTable } from './TaskTable.tsx'

it('shows a task’s full name and ID in a tooltip', async () => {
  const name = 'monitoring_node-exporter.wya6f88i563tftsvjmt70dhj8'
  renderCluster(<TaskTable label="Tasks" tasks={[task({ id: 't1', name })]} showStopped of="node" />)
  expect(await screen.findByRole('link', { name })).toHaveAttribute('title', `${name}\nID t1`)
})

it.each([{ engine: 'no suitable node' }, { engine: 'update paused', taskError: 'no suitable node' }])(
  'does not repeat the diagnosed error, but shows a different one ($engine)',
  async (evidence) => {
    const tasks = ['no suitable node', 'missing plugin'].map((error, index) =>
      task({ id: `t${index}`, slot: index + 1, state: 'pending', phase: 'pending', error }),
    )
    const diagnosis = { plain: 'No node is suitable', ...evidence }
    renderCluster(<TaskTable label="Tasks" tasks={tasks} showStopped of="service" diagnosis={diagnosis} />)
    expect(await screen.findByText('missing plugin')).toBeVisible()
    expect(screen.getByText('See above')).toHaveAttribute('title', 'no suitable node')
  },
)
