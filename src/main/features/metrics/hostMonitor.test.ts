import { expect, it, onTestFinished, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import type { Host } from '#core/hosts/host.ts'
import { bodiesByPath, fakeEngine } from '#testing/engine/fakeEngine.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import { connected, sampleNode, sampleService, sampleState } from '#testing/state/samples.ts'
import { HostMonitor } from './hostMonitor.ts'

const ready = (id: string) => sampleNode({ id })
const down = (id: string) => sampleNode({ id, hostname: id, state: 'down', message: 'heartbeat failure' })

async function diagnose(getHost: () => Promise<Host>) {
  const nodes = [down('w1')]
  const monitor = new HostMonitor(getHost)
  await vi.waitFor(() => expect(monitor.check(nodes, 0)).toHaveLength(1), { interval: 5 })
  const { reasons } = clusterHealth({ ...sampleState({ nodes }), pressures: monitor.check(nodes, 1) })
  const { text, because, remedy, action } = reasons.find(({ link }) => link?.id === 'w1')!
  return `${text}; ${because}; ${remedy}; ${action?.action.kind ?? 'no action'}`
}

const expired =
  'certificate (1 - w1) not valid after Sat, 31 Jan 2026 10:00:00 UTC, and it is currently Sun, 01 Feb 2026 10:00:00 UTC: x509'

it.each([
  ['ssh.unreachable', {}, /responds neither.*power.*no action/],
  ['docker.notRunning', {}, /Docker is not running.*swarm.startEngine/],
  ['docker.permission', {}, /cannot connect.*The reason.*no action/],
  ['nodeLink.otherMachine', { name: 'w1', nodeId: '', state: 'inactive' }, /left the swarm.*node.remove/],
  ['nodeLink.otherMachine', { name: 'other', nodeId: '', state: 'inactive' }, /different node.*no action/],
  ['nodeLink.otherMachine', { name: 'w1', nodeId: '', state: 'error', error: expired }, /expired.*no action/],
] as const)('explains a down node whose connection fails with %s %j', async (code, details, expected) => {
  expect(await diagnose(() => Promise.reject(new AppError(code, 'The reason.', { details })))).toMatch(
    expected,
  )
})

it.each([
  [{ LocalNodeState: 'error', Error: expired }, /expired on 2026-01-31.*swarm leave --force/],
  [{ LocalNodeState: 'error', Error: 'no space left' }, /failed: no space left; null/],
  [{ LocalNodeState: 'locked' }, /swarm unlock.*swarm\.unlock/],
  [
    { LocalNodeState: 'error', Error: "can't initialize raft node: irreparable WAL error" },
    /damaged.*add it again/,
  ],
  [{ LocalNodeState: 'active', NodeID: 'w1', RemoteManagers: [{ Addr: 'm1:2377' }] }, /can reach m1:2377/],
  [{ LocalNodeState: 'active', NodeID: 'other' }, /different node/],
])('explains a down node whose Docker reports %j', async (Swarm, expected) => {
  const fake = await fakeEngine(bodiesByPath({ '/info': { Name: 'w1', Swarm } }))
  onTestFinished(() => fake.close())
  expect(await diagnose(async () => fakeHost({ engine: fake.engine }))).toMatch(expected)
})

it.each([
  ['10.0.0.12', 'w1', /now at 10.0.0.52, but still advertises 10.0.0.12/],
  ['10.0.0.12', '', /now at 10.0.0.52/],
  ['203.0.113.9', 'w1', /not connected to the managers/],
])('explains a down node at 10.0.0.52 that advertises %s as %j', async (NodeAddr, NodeID, expected) => {
  const Swarm = { LocalNodeState: NodeID ? 'pending' : 'error', NodeID, NodeAddr }
  const fake = await fakeEngine(bodiesByPath({ '/info': { Name: 'w1', Swarm } }))
  onTestFinished(() => fake.close())
  const run = () => ({ stdout: 'addr 2: eth0 inet 10.0.0.52/24 scope global eth0\n' })
  expect(await diagnose(async () => fakeHost({ engine: fake.engine, run }))).toMatch(expected)
})

it('finds the node with the wrong clock, even if the local clock is wrong too', async () => {
  vi.setSystemTime(Date.now())
  const aheadBy = { a: 60_000, b: 60_100, c: 0 }
  const engines = await Promise.all(
    Object.entries(aheadBy).map(async ([id, ms]) => {
      const info = () => ({ SystemTime: new Date(Date.now() + ms).toISOString() })
      const engine = await fakeEngine(bodiesByPath({ '/version': {} }))
      engine.stub('/info', { body: info() })
      return [id, engine] as const
    }),
  )
  const monitor = new HostMonitor(async (id) => fakeHost({ engine: new Map(engines).get(id)!.engine }))
  const nodes = Object.keys(aheadBy).map(ready)
  monitor.check(nodes, 0)
  await vi.waitFor(() => expect(monitor.check(nodes, 1)).toMatchObject([{ id: 'c' }]), 10_000)
  const { reasons } = clusterHealth({ ...sampleState({ nodes }), pressures: monitor.check(nodes, 1) })
  expect(reasons[0]).toMatchObject({
    kind: 'clockApart',
    text: 'the clock on c is 60 s behind',
    link: { id: 'c' },
  })
  await Promise.all(engines.map(([, engine]) => engine.close()))
})

it('reports a missing ip_vs module only if a service uses the routing mesh', async () => {
  const engine = await fakeEngine(
    bodiesByPath({ '/version': {}, '/info': { SystemTime: new Date().toISOString() } }),
  )
  const run = () => ({ stdout: 'ipvs:no\n' })
  const monitor = new HostMonitor(async () => fakeHost({ engine: engine.engine, run }))
  const nodes = [sampleNode({ id: 'a', hostname: 'node1' })]
  monitor.check(nodes, 0)
  await vi.waitFor(() => expect(monitor.check(nodes, 1)).toMatchObject([{ kind: 'noMesh', id: 'a' }]))
  const pressures = monitor.check(nodes, 1)
  const port = { published: 80, target: 80, protocol: 'tcp', mode: 'ingress' } as const
  const services = [sampleService({ name: 'web', ports: [port] })]
  const health = clusterHealth({ ...sampleState({ nodes, services }), pressures })
  expect(health.reasons.find(({ kind }) => kind === 'meshMissing')).toMatchObject({
    severity: 'degraded',
    text: 'published ports of web are not responding on node1',
    remedy: expect.stringContaining('host mode'),
  })
  const quiet = clusterHealth({ ...sampleState({ nodes, services: [sampleService()] }), pressures })
  expect(quiet.reasons.map(({ kind }) => kind)).not.toContain('meshMissing')
  await engine.close()
})

it('reports expiring certificates and mixed Docker versions', () => {
  const link = { ...connected, certificateUntil: '2026-02-05T10:00:00.000Z' }
  const nodes = [
    sampleNode({ id: 'a', engineVersion: '28.5.2' }),
    sampleNode({ id: 'b', engineVersion: '28.5.1' }),
    sampleNode({ id: 'c', engineVersion: '20.10.24' }),
  ]
  const pressures = [{ kind: 'certificateEnds', id: 'a', amount: 1, left: 0 }] as const
  const { reasons, ongoing } = clusterHealth({
    ...sampleState({ nodes }),
    link,
    pressures,
    asOf: '2026-01-31T10:00:00.000Z',
  })
  expect(reasons.map(({ text }) => text)).toEqual([
    'the certificate for a expires in 1 day',
    'this connection’s TLS certificate expires in 5 days',
  ])
  expect(ongoing).toMatchObject([{ kind: 'versionsApart', because: '28.5 on a, b; 20.10 on c' }])
})
