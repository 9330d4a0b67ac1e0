import { expect, it, onTestFinished, vi } from 'vitest'
import { checkProposal } from '#testing/actions/preflightFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { sampleNode } from '#testing/shared/samples.ts'
import { sampleService, sampleState } from '#testing/state/samples.ts'
import type { Host } from '#core/hosts/host.ts'
import { checkSshPorts } from './checkSshPorts.ts'
import { readSshPorts } from './readSshPorts.ts'

const { signal } = new AbortController()
const hostWith = (sessionPort: number | null, ...sockets: string[]): Host =>
  fakeHost({
    run: () => ({
      stdout: [
        `session ${sessionPort === null ? '' : `192.0.2.9 50122 10.0.0.1 ${sessionPort}`}`,
        ...sockets.map((line) => `socket ${line}`),
      ].join('\n'),
    }),
  })
const listener = (address: string, owner = '') => `LISTEN 0      128    ${address} 0.0.0.0:* ${owner}`
const owner = (name: string) => `users:(("${name}",pid=612,fd=3))`
const unit = (name: string) => `ino:20841 sk:1 cgroup:/system.slice/${name} <->`
const sshOn = (port: number) => hostWith(port, listener(`0.0.0.0:${port}`))

it.each<[string, Host, number[], boolean?]>([
  ['the session', hostWith(2200, listener('127.0.0.1:2200'), listener('*:80')), [2200]],
  ['the session, without ss or netstat', hostWith(2200), [2200]],
  ['a session from before sshd moved', hostWith(22, listener('[::]:2200', unit('ssh.service'))), [2200]],
  ['a process', hostWith(null, listener('*:2200', owner('sshd'))), [2200]],
  ['netstat', hostWith(null, 'tcp 0 0 :::2200 :::* LISTEN 612/sshd: /usr/sbin'), [2200]],
  ['socket activation', hostWith(null, '[::]:2200 ssh.socket ssh.service'), [2200]],
  ['X11 forwarding', hostWith(null, listener('127.0.0.1:6010', owner('sshd'))), []],
  [
    'a program started over SSH',
    hostWith(null, listener('*:22', `${owner('nc')} ${unit('ssh.service')}`)),
    [],
  ],
  ['an unknown program on port 22', hostWith(null, listener('*:22')), [], true],
  ['no information', hostWith(null), [], true],
])('reads the SSH ports from %s', async (_, host, ports, isUncertain = false) => {
  expect(await readSshPorts(host, signal)).toMatchObject({ ports, isUncertain })
})

const state = sampleState({ nodes: ['node1', 'node2'].map((id) => sampleNode({ id, hostname: id })) })
const specWith = (...Ports: object[]) => ({
  Name: 'git',
  Mode: { Replicated: { Replicas: 1 } },
  TaskTemplate: { ContainerSpec: { Image: 'git:1' } },
  EndpointSpec: { Ports },
})
const port = (PublishedPort: number, more: object = {}) => ({ PublishedPort, TargetPort: 22, ...more })

async function check(hosts: Record<string, Host>, after: object[], before: object[] = []) {
  const service = {
    id: 's1',
    name: 'git',
    before: specWith(...before),
    after: specWith(...after),
    restarts: false,
  }
  const nodeHost = vi.fn(async (id: string) => hosts[id] ?? Promise.reject(new Error('unreachable')))
  const { problems } = await checkProposal({ services: [service] }, { state, nodeHost })
  return { problems, nodeHost }
}

it('refuses the SSH port of any node, and suggests a port that SSH does not use', async () => {
  const { problems } = await check({ node1: sshOn(22), node2: sshOn(2222) }, [port(80), port(2222)])
  expect(problems).toMatchObject([
    {
      code: 'plan.sshPort',
      message: expect.stringContaining('Port 2222 is the SSH port of node2.'),
      hint: expect.stringContaining('2223'),
      harm: { kind: 'outage' },
    },
  ])
})

it('allows port 22 if SSH listens elsewhere', async () => {
  expect((await check({ node1: sshOn(2200), node2: sshOn(2200) }, [port(22)])).problems).toEqual([])
})

it('only warns about an unchecked node, and only for port 22', async () => {
  const { problems } = await check({ node1: sshOn(2200) }, [port(22), port(80)])
  expect(problems.map(({ code, harm }) => [code, harm])).toEqual([['plan.sshPortUnchecked', undefined]])
})

it.each<[string, object[], object[]?]>([
  ['UDP', [port(22, { Protocol: 'udp' })]],
  ['host mode', [port(22, { PublishMode: 'host' })]],
  ['a port that is already published', [port(22, { TargetPort: 2022 })], [port(22)]],
])('contacts no node for %s', async (_, after, before) => {
  const { problems, nodeHost } = await check({ node1: sshOn(22) }, after, before)
  expect([problems, nodeHost.mock.calls]).toEqual([[], []])
})

const onHostNetwork = { NetworkSettings: { Networks: { host: {} } } }
const inProject = (name: string) => ({
  ...onHostNetwork,
  Labels: { 'com.docker.compose.project': name, 'com.docker.compose.oneoff': 'False' },
})
const inContainer = listener('*:80', `${owner('caddy')} ${unit('docker-c0ffee.scope')}`)

it.each<[string, string, string | null, object?]>([
  ['a process', listener('0.0.0.0:80', owner('nginx')), 'the program nginx'],
  ['a unit', listener('127.0.0.1:80', unit('caddy.service')), 'the program caddy', inProject('blog')],
  ['a process in netstat', 'tcp 0 0 :::80 :::* LISTEN 612/nginx: master', 'the program nginx'],
  ['an unknown program', listener('*:80'), 'a program on the host'],
  ['a container on the host network', inContainer, 'the container old', inProject('wiki')],
  ['the replaced project', inContainer, null, inProject('blog')],
  ['the replaced project, without cgroups', listener('*:80', owner('caddy')), null, inProject('blog')],
  ['the service itself', inContainer, null, { Labels: { 'com.docker.swarm.service.name': 'git' } }],
  ['dockerd', listener('*:80', owner('dockerd')), null],
  ['Docker’s unit', listener('*:80', unit('docker.service')), null],
  ['docker-proxy', listener('*:80', owner('docker-proxy')), null],
  ['an unnamed docker-proxy', listener('*:80'), null, { Ports: [{ PublicPort: 80, Type: 'tcp' }] }],
  ['an IPv6 address', listener('[::1]:80', owner('nginx')), null],
  ['another port', listener('*:81', owner('nginx')), null],
])('checks a mesh port against the listener of %s', async (_, socket, expected, container = {}) => {
  const fake = await fakeEngine(() => ({
    body: [{ Id: 'c0ffee', Names: ['/old'], State: 'running', ...container }],
  }))
  onTestFinished(() => fake.close())
  const host = { ...hostWith(22, socket, socket), engine: async () => fake.engine }
  const problems = await checkSshPorts([{ name: 'git', before: null, after: specWith(port(80)) }], {
    state,
    signal,
    isPreview: true,
    nodeHost: async (id) => (id === 'node1' ? host : sshOn(22)),
    replacedProject: { nodeId: 'node1', name: 'blog' },
  })
  const message = expect.stringContaining(`Port 80/tcp on node1 is taken by ${expected}:`)
  expect(problems).toMatchObject(expected === null ? [] : [{ code: 'plan.portHeld', message }])
})

it('allows a port that moves from one service to another', async () => {
  const old = sampleService({ ports: [{ published: 22, target: 22, protocol: 'tcp', mode: 'ingress' }] })
  const services = [{ name: 'git', before: null, after: specWith(port(22)) }]
  const context = { state: { ...state, services: new Map([[old.id, old]]) }, signal }
  expect(await checkSshPorts(services, { ...context, nodeHost: async () => sshOn(22) })).toEqual([])
})

it.each([
  [80, 1000, []],
  [22, 3000, ['plan.sshPort']],
  [2200, 3000, ['plan.sshPort']],
])('waits for a slow node only if port %i is likely to matter', async (published, waitMs, codes) => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const nodeHost = async (id: string) =>
    id === 'node1' ? sshOn(2200) : new Promise<Host>((resolve) => setTimeout(resolve, 3000, sshOn(22)))
  const services = [{ name: 'git', before: null, after: specWith(port(published)) }]
  const problems = checkSshPorts(services, { state, nodeHost, signal })
  await vi.advanceTimersByTimeAsync(waitMs)
  expect((await problems).map(({ code }) => code)).toEqual(codes)
})
