// Tests the node page with a node that is down, has left the swarm or was removed.
import { screen } from '@testing-library/react'
import { Navigate, Route, Routes } from 'react-router'
import { expect, it } from 'vitest'
import { health, node, operation, reason, service, task } from '#testing/renderer/apiFixtures.ts'
import { renderCluster, threeManagers, type RenderClusterOptions } from '#testing/renderer/renderCluster.tsx'
import { NodePage } from './NodePage.tsx'

const node4 = node({ id: 'n4', hostname: 'node4', state: 'down', message: 'heartbeat failure' })
const renderPage = (context: RenderClusterOptions = {}) =>
  renderCluster(
    <Routes>
      <Route path="/c/c1/cluster" element={<Navigate to="/c/c1/nodes/n4" />} />
      <Route path="/c/c1/nodes" element="All nodes" />
      <Route path="/c/c1/nodes/:node" element={<NodePage />} />
    </Routes>,
    context,
  )
const state = { nodes: [...threeManagers, node4], nodesById: new Map([['n4', node4]]) }

it('lists only the tasks that may still be running on a down node', async () => {
  const lost = task({ id: 'lost', name: 'db.1', nodeId: 'n4', phase: 'ended', state: 'running' })
  const ended = task({ id: 'over', name: 'web.1', nodeId: 'n4', phase: 'ended', state: 'shutdown' })
  renderPage({ snapshot: state, answers: { 'nodes.tasks': () => [lost, ended] } })
  expect(await screen.findByText('May still be running: its node is down')).toBeVisible()
  expect(screen.getByText('Unknown')).toBeVisible()
  expect(screen.queryByText('web.1')).toBeNull()
})

it('does not claim that a down node is idle if the swarm has no record of its tasks', async () => {
  renderPage({ snapshot: state, answers: { 'nodes.tasks': () => [] } })
  expect(await screen.findByText('node4 is down. Its containers may still be running.')).toBeVisible()
})

it('warns about a task that started with an empty volume', async () => {
  const db = service({ id: 's1', name: 'db', withoutData: [{ task: 't1', node: 'n1', empty: true }] })
  const here = task({ id: 't1', name: 'db.1', nodeId: 'n4' })
  const ready = { ...node4, state: 'ready' } as const
  const nodesById = new Map([...threeManagers, ready].map((each) => [each.id, each]))
  renderPage({
    snapshot: {
      nodes: [...threeManagers, ready],
      nodesById,
      servicesById: new Map([['s1', db]]),
      tasksByNode: new Map([['n4', [here]]]),
    },
  })
  expect(await screen.findByText('Started with an empty volume; the current data is on node1')).toBeVisible()
})

it('offers to remove a node that has left the swarm', async () => {
  const left = reason({
    kind: 'nodeLeft',
    text: 'node4 left the swarm; its old entry can be removed',
    action: { label: 'Remove node4', action: { kind: 'node.remove', node: 'n4', force: false } },
    link: { kind: 'node', id: 'n4', name: 'node4' },
  })
  const last = task({ name: 'db.1', nodeId: 'n4', phase: 'ended', state: 'running' })
  renderPage({
    snapshot: { ...state, health: health({ reasons: [left] }) },
    answers: { 'nodes.tasks': () => [last] },
  })
  expect(await screen.findByText(left.text)).toBeVisible()
  expect(screen.getByRole('button', { name: 'Remove node4' })).toBeEnabled()
  // The node's containers stopped when it left the swarm.
  expect(await screen.findByText('No tasks are currently running.')).toBeVisible()
})

it('shows an unknown node as not found, and returns to the list after a removal', async () => {
  const view = renderPage({ snapshot: { nodes: threeManagers, nodesById: new Map() } })
  expect(await screen.findByText('There is no node “n4”')).toBeVisible()
  view.emitOperation(
    operation({
      connectionId: 'c1',
      action: { kind: 'node.remove', node: 'node4', force: false },
      target: { kind: 'node', id: 'n4', name: 'node4' },
      state: 'converged',
    }),
  )
  expect(await screen.findByText('All nodes')).toBeVisible()
})

it('offers to recover a node that is down, instead of draining it', async () => {
  const down = reason({ kind: 'nodeDown', link: { kind: 'node', id: 'n4', name: 'node4' } })
  renderPage({
    snapshot: { ...state, health: health({ reasons: [down] }) },
    answers: { 'nodes.tasks': () => [] },
  })
  expect(await screen.findByRole('button', { name: 'Recover…' })).toBeVisible()
  for (const text of ['Drain…', 'If this node fails', 'heartbeat failure'])
    expect(screen.queryByText(text)).toBeNull()
})
