import { describe, expect, it } from 'vitest'
import { startFirewallSwarm, taggedRule, userRule } from '#testing/nodes/fakeFirewallNode.ts'
import { run, runSteps } from '#testing/nodes/nodeActionFixture.ts'
import { UNSAVED_RULES_WARNING } from './saveRules.ts'

async function change(
  kind: 'cluster.allowAddress' | 'cluster.revokeAddress',
  address: string,
  ...nodes: Parameters<typeof startFirewallSwarm>[0]
) {
  const { swarm, states, nodeHost } = await startFirewallSwarm(nodes)
  const { detail } = await runSteps(swarm, await run(swarm, { kind, address }, { nodeHost }))
  return { detail, states }
}

describe('allowing an address', () => {
  const allow = change.bind(null, 'cluster.allowAddress', '10.0.0.7')

  it('extends the restriction and the firewall, and names the nodes that it cannot change', async () => {
    const { detail, states } = await allow({ allowed: ['10.0.0.1'], policy: 'DROP' }, { fault: 'noRoot' })
    expect(states[0]?.allowed).toEqual(['10.0.0.1', 'extra,10.0.0.7'])
    expect(states[0]?.rules).toHaveLength(5)
    expect(detail).toMatch(/on 1 of 2 nodes.*cannot change the firewall on node2/)
  })

  it('reports unsaved rules in the detail', async () => {
    expect((await allow({ policy: 'DROP' })).detail).toContain(`node1: ${UNSAVED_RULES_WARNING}`)
    expect((await allow({})).detail).toBe('10.0.0.7 is allowed on 1 of 1 node')
  })

  it.each([
    [{ fault: 'ignoresChanges', allowed: ['10.0.0.1'] }, 'restriction still blocks'],
    [{ fault: 'ignoresChanges', policy: 'DROP' }, 'rule still blocks'],
    [{ fault: 'unreadable' }, 'could not be read'],
    [{ fault: 'noRoot' }, 'cannot change the firewall'],
    [{ isDown: true }, 'The node is down'],
  ] as const)('fails on a node with %j', async (node, message) => {
    await expect(allow(node)).rejects.toThrow(message)
  })

  it.each(['0.0.0.0', '::', '10.0.0.0/8', '10.0.0.7; id'])('refuses %s', async (address) => {
    await expect(change('cluster.allowAddress', address, {})).rejects.toThrow('IP address')
  })
})

describe('revoking an address', () => {
  const revoke = change.bind(null, 'cluster.revokeAddress')

  it('warns if the user’s own rule still allows it', async () => {
    expect((await revoke('10.0.0.7', { rules: [userRule('10.0.0.7')] })).detail).toContain('may still allow')
  })

  it('finds an IPv6 address in any notation', async () => {
    const { states } = await revoke('FD00:0::7', { allowed: ['10.0.0.1', 'extra,fd00::7'] })
    expect(states[0]?.allowed).toEqual(['10.0.0.1'])
  })

  it.each([
    ['10.0.0.2', { isDown: true }, 'belongs to the node node2'],
    ['192.0.2.2', { addresses: ['192.0.2.2'] }, 'belongs to the node node2'],
    [
      '10.0.0.7',
      { rules: [taggedRule('10.0.0.7')], fault: 'ignoresChanges' },
      'could not be deleted on node2',
    ],
  ] as const)('fails for %s if a node has %j', async (address, node, message) => {
    await expect(revoke(address, {}, node)).rejects.toThrow(message)
  })

  it('is refused if a node’s addresses cannot be read, because it could be one of them', async () => {
    const { swarm, nodeHost } = await startFirewallSwarm([{}])
    let connections = 0
    const tools = { nodeHost: (id: string) => nodeHost(++connections === 2 ? 'lost' : id) }
    await expect(run(swarm, { kind: 'cluster.revokeAddress', address: '10.0.0.7' }, tools)).rejects.toThrow(
      'The addresses of node1',
    )
  })
})
