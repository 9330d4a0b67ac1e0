// Uses the app to test connections to the nodes of a real swarm.
import { rmSync } from 'node:fs'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { HandlerContext } from '#shared/contract/index.ts'
import type { Endpoint } from '#shared/model/connection.ts'
import type { NodeConnectionInfo } from '#shared/model/nodeConnection.ts'
import type { NodeCertificate } from '#shared/model/swarm/swarm.ts'
import type { App } from '../../../src/main/app.ts'
import { testApp } from '#testing/appFixture.ts'
import type { TransportDeps } from '#core/dockerEndpoints/transportDeps.ts'
import {
  addressOfNode,
  hasLab,
  hostKeyOfNode,
  labDeps,
  labNet,
  labScript,
  sshTo,
  tryOn,
} from '#testing/lab/labMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'

const stop = new AbortController()
const context: HandlerContext = { signal: stop.signal, caller: { via: 'desktop', user: 'ana' } }
const password = (secret: string) => ({ kind: 'password' as const, password: secret })

describe.skipIf(!hasLab)('node connections in the lab', () => {
  let deps: TransportDeps
  let app: App
  let connectionId = ''

  beforeEach(async () => {
    deps = await labDeps()
    app = await startApp()
  })
  afterEach(async () => {
    await app.close()
    rmSync(deps.homeDir, { recursive: true, force: true })
  })
  const startApp = (): Promise<App> => {
    return testApp(deps)
  }
  async function connect(to: Endpoint): Promise<void> {
    const added = await app.handlers.connections.add({ name: 'lab', readOnly: true, endpoint: to }, context)
    connectionId = added.id
    await app.handlers.connections.connect({ id: connectionId }, context)
    await app.handlers.cluster.statistics({ connectionId }, context)
  }
  const test = async (node?: string): Promise<NodeConnectionInfo[]> => {
    const found = await app.handlers.nodes.testLink(
      { connectionId, ...(node === undefined ? {} : { node }) },
      context,
    )
    return found.map((link) => link)
  }
  const testNode = async (node: string): Promise<NodeConnectionInfo> => (await test(node))[0]!
  /** Runs `work` while node3 accepts SSH only from other nodes, not from this computer. */
  async function withNode3Firewalled(work: () => Promise<void>): Promise<void> {
    const rule = [
      'INPUT',
      '-s',
      `${labNet}.1`,
      '-p',
      'tcp',
      '-m',
      'multiport',
      '--dports',
      '22,2222',
      '-j',
      'REJECT',
    ]
    labScript('exec', 'node3', 'iptables', '-I', ...rule)
    try {
      await work()
    } finally {
      tryOn(3, 'iptables', '-D', ...rule)
    }
  }

  it('are discovered automatically and tested together', async () => {
    await connect(sshTo(1))
    expect(
      (await test()).map(({ hostname, way, address, state }) => [hostname, way, address, state]),
    ).toMatchObject([
      ['node1', 'connection', `root@${addressOfNode(1)}`, { state: 'ready', root: 'root' }],
      ['node2', 'direct', `root@${addressOfNode(2)}`, { state: 'ready', root: 'root' }],
      ['node3', 'direct', `root@${addressOfNode(3)}`, { state: 'ready', root: 'root' }],
    ])
  })
  it('reuse the cluster’s password and report that the user is not root', async () => {
    await connect(sshTo(1, { user: 'ops', auth: password('swarm') }))
    expect(await testNode('node2')).toMatchObject({ way: 'direct', state: { state: 'ready', root: 'none' } })
  })
  it('work if sshd denies forwarding', async () => {
    await connect(sshTo(1, { port: 2222 }))
    expect(await testNode('node2')).toMatchObject({
      address: `root@${addressOfNode(2)}:2222`,
      state: { state: 'ready' },
    })
  })
  it('go through the manager if the node is not directly reachable', async () => {
    await connect(sshTo(1))
    await withNode3Firewalled(async () => {
      expect(await testNode('node3')).toMatchObject({
        way: 'throughManager',
        address: `root@${addressOfNode(3)} through root@${addressOfNode(1)}`,
        state: { state: 'ready', root: 'root' },
      })
    })
  })
  it('list every attempted route if all of them fail', async () => {
    await connect(sshTo(1, { port: 2222 }))
    await withNode3Firewalled(async () => {
      const { state } = await testNode('node3')
      expect(state).toMatchObject({ state: 'failed', error: { code: 'ssh.jumpFailed' } })
      const tried = state.state === 'failed' ? state.error.details?.['tried'] : null
      expect(tried).toMatchObject([
        { way: 'direct' },
        { way: 'direct' },
        { way: 'throughManager' },
        { way: 'throughManager' },
      ])
    })
  })
  it('show an unknown host key until it is trusted', async () => {
    rmSync(deps.homeDir, { recursive: true, force: true })
    await app.close()
    deps = await labDeps([1])
    app = await startApp()
    await connect(sshTo(1))
    const { state } = await testNode('node2')
    expect(state).toMatchObject({
      state: 'failed',
      error: { code: 'ssh.hostKeyUnknown', details: { host: addressOfNode(2) } },
    })
    const key = { host: addressOfNode(2), port: 22, key: hostKeyOfNode(2), remember: 'app' } as const
    await app.handlers.connections.trustHostKey(key, context)
    expect((await testNode('node2')).state.state).toBe('ready')
  })
  it('accept a custom route, unless it leads to a different node', async () => {
    await connect(sshTo(1))
    await expect(
      app.handlers.nodes.setLink({ connectionId, node: 'node3', endpoint: sshTo(2) }, context),
    ).rejects.toMatchObject({ code: 'nodeLink.otherMachine' })
    const jump = [{ host: addressOfNode(2), user: 'ops', auth: password('swarm') }]
    const endpoint = sshTo(3, { user: 'ops', auth: password('swarm'), jump })
    const set = await app.handlers.nodes.setLink({ connectionId, node: 'node3', endpoint }, context)
    expect(set).toMatchObject({
      way: 'own',
      address: `ops@${addressOfNode(3)} through ops@${addressOfNode(2)}`,
      state: { state: 'ready', root: 'none' },
    })
    expect(JSON.stringify(set)).not.toContain('swarm"')
    const entries = await app.handlers.actions.audit({ connectionId, limit: 10 }, context)
    expect(JSON.stringify(entries)).toContain('node.setLink')
    expect(await app.handlers.nodes.clearLink({ connectionId, node: 'node3' }, context)).toMatchObject({
      own: null,
    })
    expect((await testNode('node3')).way).toBe('direct')
  })
  it('return the node’s system details and the certificate expiry that openssl reports', async () => {
    await connect(sshTo(1))
    const machine = await app.handlers.nodes.machine({ connectionId, node: 'node2' }, context)
    const crt = '/var/lib/docker/swarm/certificates/swarm-node.crt'
    const output = labScript('exec', 'node2', 'openssl', 'x509', '-in', crt, '-noout', '-enddate')
    expect(machine.certificate?.until).toBe(new Date(output.trim().replace('notAfter=', '')).toISOString())
    const storageDriver = labScript('exec', 'node2', 'docker', 'info', '--format', '{{.Driver}}').trim()
    expect(machine).toMatchObject({ storageDriver, dockerRootDir: '/var/lib/docker', notes: [] })
    // Retry, because the clock offset is only accurate if the response is fast.
    await eventually(async () => {
      const { clockOffsetMs } = await app.handlers.nodes.machine({ connectionId, node: 'node2' }, context)
      expect(Math.abs(clockOffsetMs ?? Infinity)).toBeLessThan(1000)
    })
  })
  it('return the certificates of all nodes, with an error for a node that is down', async () => {
    await connect(sshTo(1))
    labScript('kill', 'node3')
    try {
      let last: NodeCertificate[] = []
      for await (const all of app.handlers.swarm.certificates({ connectionId }, context)) {
        last = all
        if (all.every(({ until, error }) => until !== null || error !== null)) break
      }
      expect(
        last.map(({ hostname, until, error }) => [hostname, until === null, error?.code ?? null]),
      ).toEqual([
        ['node1', false, null],
        ['node2', false, null],
        ['node3', true, expect.stringMatching(/^ssh\./)],
      ])
    } finally {
      labScript('start', 'node3')
    }
    await eventually(async () => expect((await testNode('node3')).state.state).toBe('ready'))
  })
  it('still reach a node’s shell while Docker is stopped', async () => {
    await connect(sshTo(1))
    expect((await testNode('node3')).state.state).toBe('ready')
    labScript('exec', 'node3', 'service', 'docker', 'stop')
    try {
      expect((await testNode('node3')).state).toMatchObject({
        state: 'failed',
        error: { code: 'docker.notRunning' },
      })
      const machine = await app.handlers.nodes.machine({ connectionId, node: 'node3' }, context)
      expect(machine.uptimeSeconds).toBeGreaterThan(0)
      expect(machine.certificate).not.toBeNull()
      expect(machine.notes).toHaveLength(1)
    } finally {
      labScript('exec', 'node3', 'service', 'docker', 'start')
    }
    await eventually(async () => expect((await testNode('node3')).state.state).toBe('ready'))
  })
  it('still work after an app restart while Docker is down on the manager', async () => {
    await connect(sshTo(1))
    await test()
    labScript('exec', 'node1', 'service', 'docker', 'stop')
    try {
      await app.close()
      app = await startApp()
      expect((await test()).map(({ hostname, way, state }) => [hostname, way, state.state])).toEqual([
        ['node1', 'connection', 'failed'],
        ['node2', 'direct', 'ready'],
        ['node3', 'direct', 'ready'],
      ])
    } finally {
      labScript('exec', 'node1', 'service', 'docker', 'start')
    }
    await eventually(async () => expect((await testNode('node1')).state.state).toBe('ready'))
  })
})
