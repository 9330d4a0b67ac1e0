// The table of the tasks of a service or a node.
import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import { task } from '../../../testing/renderer/apiFixtures.ts'
import { drawCluster } from '../../../testing/renderer/testCluster.tsx'
import { TaskTable } from './TaskTable.tsx'

it('tells the whole name of a task, which its column may cut off, and its id', async () => {
  const name = 'monitoring_node-exporter.wya6f88i563tftsvjmt70dhj8'
  drawCluster(<TaskTable label="Tasks" tasks={[task({ id: 't1', name })]} withEnded of="node" />)
  expect(await screen.findByRole('link', { name })).toHaveAttribute('title', `${name}\nID t1`)
})
