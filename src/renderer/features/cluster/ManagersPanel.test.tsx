import { screen, within } from '@testing-library/react'
import { expect, it } from 'vitest'
import { health, node } from '#testing/renderer/apiFixtures.ts'
import { accessibilityFindings, renderCluster, threeManagers } from '#testing/renderer/renderCluster.tsx'
import { EnginesPanel } from './ClusterPage.tsx'
import { ManagersPanel } from './ManagersPanel.tsx'

const row = (name: string) => within(screen.getByRole('row', { name: new RegExp(`^${name}`) }))

it('lists the managers with state and address, leader first, and shows the quorum status', async () => {
  renderCluster(<ManagersPanel />)
  const rows = screen.getAllByRole('row').map((each) => each.textContent)
  expect(rows[1]).toContain('node1Leader10.20.0.11:2377')
  expect(rows).toHaveLength(4)
  expect(screen.getByText('Quorum healthy, tolerates 1 failure')).toBeVisible()
  expect(await accessibilityFindings()).toEqual([])
})

it('links an unreachable manager to the recovery page', () => {
  const nodes = threeManagers.map((each) =>
    each.id === 'n2'
      ? { ...each, manager: { leader: false, reachability: 'unreachable' as const, address: '' } }
      : each,
  )
  renderCluster(<ManagersPanel />, {
    snapshot: { nodes, health: health({ quorum: { managers: 3, reachable: 2, needed: 2 } }) },
  })
  expect(row('node2').getByText('Unreachable')).toBeVisible()
  expect(row('node2').getByRole('link', { name: 'What to do' })).toHaveAttribute(
    'href',
    '/c/c1/cluster/recovery',
  )
  expect(screen.getByText('Quorum at risk, no fault tolerance')).toBeVisible()
})

it('shows the latency and zone columns only if they have values', async () => {
  const view = renderCluster(<ManagersPanel />, {
    answers: {
      'nodes.watchLinks': () => [
        [
          {
            nodeId: 'n2',
            hostname: 'node2',
            way: 'direct',
            address: 'root@10.20.0.12',
            own: null,
            state: {
              state: 'ready',
              testedAt: '2026-01-01T10:00:00.000Z',
              latencyMs: 3,
              engineVersion: '28.5.2',
              root: 'root',
            },
          },
        ],
      ],
    },
  })
  expect(screen.queryByRole('columnheader', { name: 'Zone' })).toBeNull()
  expect(await screen.findByRole('columnheader', { name: 'Latency' })).toBeVisible()
  expect(row('node2').getByText('3 ms')).toBeVisible()
  expect(row('node3').getByRole('img', { name: 'not measured' })).toBeVisible()
  view.setSnapshot({ nodes: threeManagers.map((each) => ({ ...each, labels: { zone: `fra-${each.id}` } })) })
  expect(row('node3').getByText('fra-n3')).toBeVisible()
})

it('counts nodes by Docker version and names the nodes that run a less common version', async () => {
  renderCluster(<EnginesPanel />, {
    snapshot: { nodes: [...threeManagers, node({ id: 'n4', hostname: 'node4', engineVersion: '27.0.1' })] },
  })
  const facts = screen.getAllByRole('definition').map((each) => each.textContent)
  expect(facts).toEqual(['3 nodes', '1 node, node4'])
  expect(screen.getByRole('link', { name: 'node4' })).toHaveAttribute('href', '/c/c1/nodes/n4')
  expect(await accessibilityFindings()).toEqual([])
})
