import { expect, it } from 'vitest'
import { startFirewallSwarm } from '#testing/nodes/fakeFirewallNode.ts'
import { planPortRestriction } from './planPortRestriction.ts'

async function plan(nodes: Parameters<typeof startFirewallSwarm>[0], options = {}) {
  const { swarm, nodeHost } = await startFirewallSwarm(nodes)
  return planPortRestriction(swarm.engine, nodeHost, options, new AbortController().signal)
}

it.each([
  ['every address of a node', [{}, { addresses: ['192.0.2.2'] }], ['10.0.0.2,192.0.2.2']],
  ['a node without root access', [{}, { fault: 'noRoot' }], ['10.0.0.2']],
  [
    'the saved addresses of a node that is down',
    [{ allowed: ['10.0.0.2,192.0.2.2', '10.0.0.22,192.0.2.22'] }, { isDown: true, fault: 'unreachable' }],
    ['10.0.0.2,192.0.2.2'],
  ],
  ['additions, but not former nodes', [{ allowed: ['10.0.0.8', 'extra,10.0.0.9'] }], ['extra,10.0.0.9']],
  ['no invalid saved address', [{ allowed: ['extra,0.0.0.0/0', 'extra,10.0.0.9 -j ACCEPT'] }], []],
  [
    'no addition that only a worker lists',
    [{ allowed: ['10.0.0.1'] }, { allowed: ['extra,192.0.2.66'] }],
    ['10.0.0.2'],
  ],
] as const)('allows %s', async (_, nodes, lines) => {
  expect((await plan(nodes)).lines).toEqual(['10.0.0.1', ...lines])
})

it('applies the requested additions and revocations, but never revokes a node', async () => {
  const options = { allow: ['10.0.0.8'], revoke: ['10.0.0.9', '10.0.0.1'] }
  expect((await plan([{ allowed: ['extra,10.0.0.9'] }], options)).lines).toEqual([
    '10.0.0.1',
    'extra,10.0.0.8',
  ])
})

it('changes only the selected nodes, and still allows the others', async () => {
  expect(await plan([{}, {}], { nodeIds: ['id-node2'] })).toMatchObject({
    dataPathPort: 4789,
    targets: [{ id: 'id-node2' }],
    lines: ['10.0.0.1', '10.0.0.2'],
  })
})

it('is refused if a ready node cannot be inspected', async () => {
  await expect(plan([{}, { fault: 'unreachable' }])).rejects.toMatchObject({ code: 'nodeLink.none' })
})
