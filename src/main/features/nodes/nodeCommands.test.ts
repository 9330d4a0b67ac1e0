import { expect, test } from 'vitest'
import { startFakeSwarm, run, leaderAndTwoWorkers } from '#testing/nodes/nodeActionFixture.ts'
import { rawNode } from '#testing/engine/swarmObjects.ts'

test('commands use the node id if two nodes share a hostname', async () => {
  const swarm = await startFakeSwarm({
    nodes: [...leaderAndTwoWorkers(), { ...rawNode('node3'), ID: 'id-old' }],
  })
  for (const input of [
    { kind: 'node.role', node: 'id-node3', role: 'manager', force: true },
    { kind: 'node.availability', node: 'id-node3', availability: 'pause' },
    { kind: 'node.labels', node: 'id-node3', labels: { a: 'b' } },
    { kind: 'node.drain', node: 'id-node3' },
  ] as const) {
    expect((await run(swarm, input)).commands?.join()).toMatch(/ id-node3$/)
  }
})
