import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import { task } from '../../../testing/renderer/apiFixtures.ts'
import { renderCluster } from '../../../testing/renderer/renderCluster.tsx'
import { TaskTable } from './TaskTable.tsx'

it('shows a task’s full name and ID in a tooltip', async () => {
  const name = 'monitoring_node-exporter.wya6f88i563tftsvjmt70dhj8'
  renderCluster(<TaskTable label="Tasks" tasks={[task({ id: 't1', name })]} showStopped of="node" />)
  expect(await screen.findByRole('link', { name })).toHaveAttribute('title', `${name}\nID t1`)
})
