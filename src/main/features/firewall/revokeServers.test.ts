import { describe, expect, it } from 'vitest'
import { fakeFirewallNode, taggedRule, userRule } from '#testing/nodes/fakeFirewallNode.ts'
import { startFakeSwarm } from '#testing/nodes/nodeActionFixture.ts'
import { removeRulesAfterLeave, revokeServers } from './revokeServers.ts'

const [GONE, OTHER] = ['10.0.0.1', '10.0.0.11']
const nodeAt = (address: string, state: 'ready' | 'down' = 'ready') =>
  ({ id: address, hostname: `at ${address}`, state, address, manager: null }) as const
const clean = { failures: [], warning: '' }

describe('revoking a removed server', () => {
  it('deletes its line and its tagged rules, and nothing else', async () => {
    const kept = { allowed: [OTHER, 'extra,10.0.0.12'], rules: [taggedRule(OTHER), taggedRule('10.0.0.12')] }
    const host = fakeFirewallNode({
      allowed: [GONE, ...kept.allowed],
      rules: [taggedRule(GONE), ...kept.rules],
    })
    expect(await revokeServers([GONE], [nodeAt(OTHER)], async () => host)).toEqual(clean)
    expect(host.state).toMatchObject(kept)
  })

  it('keeps its line if it has rejoined with another of its addresses', async () => {
    const host = fakeFirewallNode({ allowed: ['10.0.0.1,192.0.2.1', '10.0.0.2,192.0.2.2'] })
    expect(await revokeServers([GONE, '10.0.0.2'], [nodeAt('192.0.2.1')], async () => host)).toEqual(clean)
    expect(host.state.allowed).toEqual(['10.0.0.1,192.0.2.1'])
  })

  it.each([
    ['is ready', nodeAt(GONE)],
    ['is down', nodeAt(GONE, 'down')],
    [
      'advertises the address as a manager',
      {
        ...nodeAt('192.0.2.1'),
        manager: { address: `${GONE}:2377`, leader: false, reachability: 'reachable' },
      },
    ],
  ] as const)('keeps its tagged rules if it has rejoined and %s', async (_, rejoined) => {
    const host = fakeFirewallNode({ rules: [taggedRule(GONE), taggedRule('10.0.0.2')] })
    await revokeServers([GONE, '10.0.0.2'], [nodeAt(OTHER), rejoined], async () => host)
    expect(host.state.rules).toEqual([taggedRule(GONE)])
  })

  it('keeps the user’s rule for the server, and warns about it', async () => {
    const host = fakeFirewallNode({ rules: [userRule(GONE)] })
    const { warning } = await revokeServers([GONE], [nodeAt(OTHER)], async () => host)
    expect(warning).toContain(`at ${OTHER} may still allow ${GONE}`)
    expect(host.state.rules).toEqual([userRule(GONE)])
  })

  it('fails if a rule is still there afterward', async () => {
    const host = fakeFirewallNode({ rules: [taggedRule(GONE)], fault: 'ignoresChanges' })
    const { failures } = await revokeServers([GONE], [nodeAt(OTHER)], async () => host)
    expect(failures).toMatchObject([{ id: OTHER, reason: expect.stringContaining('could not be deleted') }])
  })

  it.each([
    ['unreachable', 'no rules', {}, 0, false],
    ['unreachable', 'a restriction', { allowed: [GONE] }, 1, false],
    ['unreachable', 'tagged rules', { rules: [taggedRule(GONE)] }, 0, true],
    ['unreadable', 'tagged rules', { rules: [taggedRule(GONE)] }, 0, true],
  ] as const)('reports an %s node if the others have %s', async (fault, _, others, failed, isWarned) => {
    const getHost = async (id: string) => fakeFirewallNode(id === OTHER ? { fault } : others)
    const { failures, warning } = await revokeServers([GONE], [nodeAt(OTHER), nodeAt('10.0.0.3')], getHost)
    expect(failures).toHaveLength(failed)
    expect(warning.includes(`on at ${OTHER} may`)).toBe(isWarned)
  })
})

it.each(['inactive', 'active', 'pending', 'locked', 'error'])(
  'removes a server’s own rules only after it has left the swarm: %s',
  async (state) => {
    const swarm = await startFakeSwarm()
    swarm.intercept = () => ({ body: { Swarm: { LocalNodeState: state } } })
    const before = { allowed: [OTHER], rules: [taggedRule(OTHER), userRule(OTHER)] }
    const host = fakeFirewallNode(before, swarm.engine)
    const hasLeft = state === 'inactive'
    expect(await removeRulesAfterLeave(host, new AbortController().signal)).toBe(hasLeft)
    expect(host.state).toMatchObject(hasLeft ? { allowed: null, rules: [userRule(OTHER)] } : before)
  },
)

it('removes the tagged rules of a server that has left and had no restriction', async () => {
  const swarm = await startFakeSwarm()
  swarm.intercept = () => ({ body: { Swarm: { LocalNodeState: 'inactive' } } })
  const host = fakeFirewallNode({ rules: [taggedRule(OTHER)] }, swarm.engine)
  await removeRulesAfterLeave(host, new AbortController().signal)
  expect(host.state.rules).toEqual([])
})
