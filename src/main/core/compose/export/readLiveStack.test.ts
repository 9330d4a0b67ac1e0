// Covers two gaps in Docker's API: the network list omits the swarm-scoped `host` network, and the default
// address pool is not reported.
import { afterEach, expect, it } from 'vitest'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { exportLive } from './readLiveStack.ts'

const { signal } = new AbortController()
let fake: FakeEngine | null = null
afterEach(() => fake?.close())

const service = {
  ID: 's1',
  Version: { Index: 1 },
  Spec: {
    Name: 'mon_exporter',
    Labels: { 'com.docker.stack.namespace': 'mon' },
    TaskTemplate: {
      ContainerSpec: { Image: 'node-exporter:1' },
      Networks: [{ Target: 'swarm-host' }],
    },
    Mode: { Global: {} },
  },
}

it('exports a network that is missing from the network list as external, by name', async () => {
  fake = await fakeEngine(({ path }) => {
    const responses: Readonly<Record<string, unknown>> = {
      '/services': [service],
      '/networks': [{ Id: 'local-host', Name: 'host', Scope: 'local', Driver: 'host' }],
      '/networks/swarm-host': { Id: 'swarm-host', Name: 'host', Scope: 'swarm' },
      '/swarm': {},
    }
    return { body: responses[path] ?? [] }
  })
  const { source } = await exportLive(fake.engine, { stack: 'mon' }, signal)
  expect(source.files[0]?.text).toContain('    networks:\n      - host\n')
  expect(source.files[0]?.text).toContain('\nnetworks:\n  host:\n    external: true\n')
})

it('omits a subnet that the swarm assigned from its default pool', async () => {
  const labels = { 'com.docker.stack.namespace': 'mon' }
  const network = {
    Id: 'n1',
    Name: 'mon_net',
    Scope: 'swarm',
    Driver: 'overlay',
    Labels: labels,
    IPAM: { Config: [{ Subnet: '10.0.8.0/24' }] },
  }
  const { TaskTemplate } = service.Spec
  const Spec = { ...service.Spec, TaskTemplate: { ...TaskTemplate, Networks: [{ Target: 'n1' }] } }
  fake = await fakeEngine(({ path }) => {
    const responses: Readonly<Record<string, unknown>> = {
      '/services': [{ ...service, Spec }],
      '/networks': [network],
      '/swarm': { DefaultAddrPool: null, SubnetSize: 24 },
    }
    return { body: responses[path] ?? [] }
  })
  const { source } = await exportLive(fake.engine, { stack: 'mon' }, signal)
  expect(source.files[0]?.text).not.toContain('subnet')
})
