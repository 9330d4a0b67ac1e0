import { expect, it } from 'vitest'
import { startFirewallSwarm, taggedRule } from '#testing/nodes/fakeFirewallNode.ts'
import { stub } from '#testing/stub.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { revokeNodeStep } from './nodeRemovalSteps.ts'

const signal = new AbortController().signal

async function revokeSecondNode(manager: Parameters<typeof startFirewallSwarm>[0][0]) {
  const { swarm, states, nodeHost } = await startFirewallSwarm([manager, {}])
  const [, removed] = await listNodes(swarm.engine, signal)
  const step = revokeNodeStep(removed!, { nodeHost }, stub({ summary: '' }))
  for await (const _ of step.run(swarm.tools, signal));
  return states[0]
}

it('revokes a removed node, even if Docker still lists it', async () => {
  expect(await revokeSecondNode({ allowed: ['10.0.0.1', '10.0.0.2'] })).toMatchObject({
    allowed: ['10.0.0.1'],
  })
})

it('fails if another node keeps its rules for the removed node', async () => {
  const result = revokeSecondNode({ rules: [taggedRule('10.0.0.2')], fault: 'ignoresChanges' })
  await expect(result).rejects.toThrow('could not be updated on node1')
})
