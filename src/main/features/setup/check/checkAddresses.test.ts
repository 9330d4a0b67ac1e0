import { describe, expect, it, onTestFinished } from 'vitest'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { healthyFacts } from '#testing/setup/probesFixture.ts'
import { sampleNode } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { planSteps } from '../plan.ts'
import { assertRaftAddress } from '../run/assertRaftAddress.ts'
import { checkManagerAddress, checkMember } from './checkAddresses.ts'
import type { Member } from './existingSwarm.ts'

const never = new AbortController().signal
const reachable = { leader: true, reachability: 'reachable', address: '10.0.0.1:2377' } as const
const manager = sampleNode({ id: 'm1', hostname: 'node1', address: '10.0.0.1', manager: reachable })
const worker = sampleNode({ id: 'w1', hostname: 'node2', address: '10.0.0.2' })
const swarmOf = (nodes: SwarmNode[], members: Member[], nodeAddress = '10.0.0.1') => ({
  swarmId: 's',
  nodes: [manager, ...nodes],
  members,
  connected: { nodeId: 'm1', nodeAddress, autolock: false },
  addedNodeIds: new Set<string>(),
})

describe('a server that is already a member', () => {
  const defaults = {
    has: '10.0.0.52',
    advertises: '10.0.0.2',
    responds: false,
    knows: '10.0.0.1:2377',
    node: {} as Partial<SwarmNode>,
    members: [] as Member[],
    hasTwin: false,
  }
  const original = stub<Member>({ id: 'node:w1', facts: healthyFacts('node2', '10.0.0.2') })
  const moved = { address: '10.0.0.52' }

  it.each<[string, Partial<typeof defaults>, RegExp]>([
    ['works', { has: '10.0.0.2' }, /^$/],
    ['is behind NAT', { advertises: '203.0.113.9', node: moved }, /^$/],
    ['has moved', { node: moved }, /^The server is now at 10.0.0.52.* swarm.leave$/],
    ['has moved to another network', { has: '10.9.0.2', node: { state: 'down' } }, /now at.* swarm.leave$/],
    ['has moved, but counts toward the quorum', { node: { ...moved, manager: reachable } }, /10.0.0.2 $/],
    ['is a clone', { node: moved, responds: true }, /clone.* swarm.leave$/],
    [
      'is a clone behind a firewall',
      { members: [original] },
      /clone.* swarm.leave.*identity.new.*hostname.set$/,
    ],
    ['has a clone', { has: '10.0.0.2', hasTwin: true }, /^The server at 10.0.0.52 has the same node ID $/],
    ['is down', { has: '10.0.0.2', node: { state: 'down' } }, /^$/],
    [
      'knows no current manager',
      { has: '10.0.0.2', knows: '10.0.0.9:2377', node: { state: 'down' } },
      /old address, 10.0.0.9 swarm.leave$/,
    ],
  ])('and %s', async (_, changes, expected) => {
    const { has, advertises, responds, knows, node, members, hasTwin } = { ...defaults, ...changes }
    const Swarm = { NodeAddr: advertises, RemoteManagers: [{ Addr: knows }] }
    const fake = await fakeEngine(bodiesByPath({ '/info': { Swarm } }))
    onTestFinished(() => fake.close())
    const entry = { ...worker, ...node }
    const servers = ['10.0.0.2', '10.0.0.52'].map((address) => ({ address, name: 'node2' }))
    const findings = await checkMember(
      { machineId: 'a', state: 'done', step: '', at: null, facts: healthyFacts('node2', has), findings: [] },
      fakeHost({ engine: fake.engine, run: () => ({ code: responds ? 0 : 1 }) }),
      entry,
      { ...swarmOf([entry], members), clonedNodes: hasTwin ? [{ nodeId: 'w1', servers }] : [] },
      never,
    )
    expect(findings.map(({ text, remedies }) => `${text} ${remedies[0]?.id ?? ''}`).join()).toMatch(expected)
  })

  it('leaves before the nodes open their firewalls to it', () => {
    const repairs = ['node:m1/firewall', 'a/swarm.leave'].map((id) => ({ id, machineId: id.split('/')[0] }))
    const [open] = planSteps(stub({ kind: 'join', machines: [], verifyImage: null }), stub(repairs))
    expect(open?.needs).toEqual(['prepare:a/swarm.leave'])
  })
})

describe('the only manager', () => {
  async function open(address: string, Peers = [{ IP: address }]) {
    const ingress = {
      Id: 'ingress',
      Name: 'ingress',
      Driver: 'overlay',
      Scope: 'swarm',
      Ingress: true,
      Peers,
    }
    const fake = await fakeEngine(bodiesByPath({ '/networks': [ingress], '/networks/ingress': ingress }))
    onTestFinished(() => fake.close())
    const stdout = `addr 2: eth0 inet ${address}/24 scope global\n`
    return fakeHost({ engine: fake.engine, run: () => ({ code: 1, stdout }) })
  }

  it.each([
    ['is unchanged', '10.0.0.1', '10.0.0.1', [], false, undefined],
    ['has a new address', '10.0.0.51', '10.0.0.1', [], false, 'blocking'],
    ['advertises a loopback address', '10.0.0.1', '127.0.0.1', [], false, 'blocking'],
    ['may be behind NAT', '192.168.1.5', '10.0.0.1', [], false, 'warning'],
    ['is reached by a worker at a floating address', '10.0.0.51', '10.0.0.1', [worker], false, undefined],
    ['needs a worker to update its Raft address', '10.0.0.51', '10.0.0.51', [], false, 'warning'],
    ['has an old Raft address, and would get a manager', '10.0.0.51', '10.0.0.51', [], true, 'blocking'],
    ['can update its Raft address', '10.0.0.51', '10.0.0.51', [worker], false, 'blocking'],
  ])('%s', async (_, has, advertises, nodes, addsManager, severity) => {
    const swarm = swarmOf(nodes, [], advertises)
    expect((await checkManagerAddress(swarm, () => open(has), addsManager, never))?.severity).toBe(severity)
  })

  it('needs a restart before a worker joins if its overlay networking is broken', async () => {
    const swarm = swarmOf([], [], '10.0.0.51')
    expect(await checkManagerAddress(swarm, () => open('10.0.0.51', []), false, never)).toMatchObject({
      severity: 'blocking',
      text: 'The manager node1 cannot create overlay networks',
    })
  })

  it('prevents a restart of a new worker while its Raft address is old', async () => {
    const node = { ID: 'm1', Version: { Index: 1 }, Spec: {}, ManagerStatus: { Addr: '10.0.0.1:2377' } }
    const Swarm = { NodeID: 'm1', NodeAddr: '10.0.0.51' }
    const fake = await fakeEngine(bodiesByPath({ '/info': { Swarm }, '/nodes': [node] }))
    onTestFinished(() => fake.close())
    await expect(assertRaftAddress(fake.engine, never)).rejects.toMatchObject({ code: 'swarm.oldAddress' })
  })
})
