import { expect, it, vi } from 'vitest'
import { stub } from '#testing/stub.ts'
import { replaceRemovedManagers } from './replaceRemovedManagers.ts'

it.each([
  ['replaces a removed manager', 'removed', 'converged', 1],
  ['keeps a manager that is only down', 'down', 'converged', 0],
  ['keeps an address whose node is unknown', null, 'converged', 0],
  ['waits for a running operation', 'removed', 'running', 0],
])('%s', async (_, savedId, state, count) => {
  const clusters = {
    all: () => [{ id: 'c' }],
    snapshot: () => ({ synced: true, problem: null, link: { state: 'connected' }, nodes: new Set(['down']) }),
    route: () => ({ other: { name: 'node2' } }),
    saveManager: vi.fn(),
  }
  const core = {
    clusters,
    nodeConnections: { savedNodeId: () => savedId },
    store: { audit: { add: vi.fn() } },
    self: {},
  }
  await replaceRemovedManagers(stub(core), () => [stub({ connectionId: 'c', state })])
  expect(clusters.saveManager).toHaveBeenCalledTimes(count)
})
