import { expect, it, vi } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { fakeHost } from '../../../testing/docker/fakeHost.ts'
import type { Host } from '../../core/hosts/host.ts'
import { bodiesByPath, fakeEngine } from '../../../testing/engine/fakeEngine.ts'
import { clusterHealth } from '../../core/state/health/health.ts'
import { connected, sampleNode, sampleService, sampleState } from '../../../testing/state/samples.ts'
import { HostMonitor } from './hostMonitor.ts'

const ready = (id: string) => sampleNode({ id })
const down = (id: string) => sampleNode({ id, hostname: id, state: 'down', message: 'heartbeat failure' })

it('reports whether SSH and Docker respond on a down node', async () => {
  const engine = await fakeEngine()
  const hosts: Record<string, () => Promise<Host>> = {
    off: async () => {
      throw new AppError('ssh.unreachable', 'The host is not responding.')
    },
    stopped: async () => fakeHost({ engine: new AppError('docker.notRunning', 'It is not running.') }),
    apart: async () => fakeHost({ engine: engine.engine }),
    left: async () => {
      const details = { name: 'left', nodeId: '', state: 'inactive' }
      throw new AppError('nodeLink.otherMachine', 'It is not in this swarm.', { details })
    },
    strange: async () => {
      throw new AppError('ssh.authFailed', 'root was refused.')
    },
  }
  const nodes = Object.keys(hosts).map(down)
  const monitor = new HostMonitor((id) => hosts[id]!())
  expect(monitor.check(nodes, 0)).toEqual([])
  await vi.waitFor(() => expect(monitor.check(nodes, 1)).toHaveLength(5))
  const { reasons } = clusterHealth({ ...sampleState({ nodes }), pressures: monitor.check(nodes, 2) })
  expect(reasons.find(({ kind }) => kind === 'nodeLeft')).toMatchObject({
    text: 'left left the swarm; its old entry can be removed',
    action: { label: 'Remove left', action: { kind: 'node.remove', node: 'left' } },
  })
  expect(
    reasons.filter(({ kind }) => kind === 'nodeDown').map(({ because, evidence }) => [because, evidence]),
  ).toEqual([
    ['SSH is not responding either', 'heartbeat failure'],
    ['SSH is responding, but Docker is not running', 'heartbeat failure'],
    ['SSH and Docker are responding, but the node has dropped out of the swarm', 'heartbeat failure'],
    ['Swarmdeck cannot log in to the host to find the cause', 'heartbeat failure'],
  ])
  await engine.close()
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
  expect(health.ongoing.find(({ kind }) => kind === 'meshMissing')).toMatchObject({
    text: 'published ports of web are not responding on node1',
    remedy: expect.stringContaining('host mode'),
  })
  const quiet = clusterHealth({ ...sampleState({ nodes, services: [sampleService()] }), pressures })
  expect(quiet.ongoing).toEqual([])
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
