import { expect, it } from 'vitest'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import { sampleService } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { rankNodes } from './rankNodes.ts'

it('proposes a ready node with SSH access and without data', () => {
  const ids = ['down', 'noSsh', 'data', 'manager', 'free']
  const nodes = ids.map((nodeId) =>
    stub<NodeConnectionInfo>({ nodeId, state: { state: nodeId === 'noSsh' ? 'failed' : 'ready' } }),
  )
  const state = {
    info: { nodeId: 'manager' },
    nodes: new Map(ids.map((id) => [id, { state: id === 'down' ? 'down' : 'ready' }])),
    services: new Map([['db', { data: { ...sampleService().data, localVolumes: ['db'] } }]]),
    tasks: new Map([['t', { serviceId: 'db', nodeId: 'data' }]]),
  }
  expect(rankNodes(nodes, stub(state)).map(({ nodeId }) => nodeId)).toEqual([
    'free',
    'manager',
    'data',
    'noSsh',
  ])
})
