import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { endpoint } from '#shared/model/connection.ts'
import { id, never, createThreeNodes, type ThreeNodes } from '#testing/docker/threeNodesFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { connectToNode } from './connectToNode.ts'

let fixture: ThreeNodes
beforeEach(async () => {
  fixture = await createThreeNodes()
})
afterEach(() => fixture.close())

it('reports a refused login instead of a missing key file that was tried after it', async () => {
  const errors = [new AppError('ssh.authFailed', 'Refused.'), new AppError('ssh.keyUnreadable', 'Missing.')]
  const candidates = [{ kind: 'auto' }, { kind: 'key', path: '~/.ssh/id_future' }].map((auth) => ({
    way: 'direct' as const,
    endpoint: endpoint.parse({ kind: 'ssh', host: 'node.invalid', user: 'ops', auth }),
    secrets: { hops: [] },
  }))
  const deps = {
    open: () => fakeHost({ engine: errors.shift()! }),
    release: async () => {},
    isVerified: () => false,
    onStep: () => {},
    hasPrompted: () => false,
  }
  await expect(connectToNode('n2', candidates, deps, never)).rejects.toThrow('Refused.')
  expect(errors).toEqual([])
})

it.each([
  ['A', 'direct'],
  ['B', 'throughManager'],
])('reports a changed host key for the first route that saw it: %s', async (secondKey, expected) => {
  const candidates = (['direct', 'throughManager'] as const).map((way, index) => ({
    way,
    endpoint: endpoint.parse({ kind: 'ssh', host: 'node.invalid', user: 'ops', port: 22 + index }),
    secrets: { hops: [] },
  }))
  const deps = {
    open: ({ way }: { readonly way: string }) => {
      const details = { fingerprint: way === 'direct' ? 'A' : secondKey }
      return fakeHost({ engine: new AppError('ssh.hostKeyChanged', way, { details }) })
    },
    release: async () => {},
    isVerified: () => false,
    onStep: () => {},
    hasPrompted: () => false,
  }
  await expect(connectToNode('n2', candidates, deps, never)).rejects.toThrow(expected)
})

it.each([
  [new AppError('docker.permission', 'No.', { details: { isSudoRefused: true } }), 1],
  [new AppError('nodeLink.otherMachine', 'No.'), 2],
])('lets a parallel route look for Docker unless sudo has refused: %#', async (failure, attempts) => {
  const candidates = [22, 2222].map((port) => ({
    way: 'direct' as const,
    endpoint: endpoint.parse({ kind: 'ssh', host: 'node.invalid', user: 'ops', port }),
    secrets: { hops: [] },
  }))
  const slow = Promise.withResolvers<never>()
  const engine = vi.fn(() => slow.promise)
  const deps = {
    open: (candidate: unknown) => {
      if (candidate === candidates[1]) setImmediate(() => slow.reject(failure))
      return { ...fakeHost({ run: () => ({}) }), overSsh: true as const, engine }
    },
    release: async () => {},
    isVerified: () => false,
    onStep: () => {},
    hasPrompted: () => false,
  }
  await expect(connectToNode('n2', candidates, deps, never)).rejects.toThrow('No.')
  expect(engine).toHaveBeenCalledTimes(attempts)
})

describe('a node connection test', () => {
  it('reaches each node by its first working route, using the connection’s secret', async () => {
    fixture.machines.delete('ops@10.0.0.12')
    fixture.machines.set('ops@10.0.0.12 through ops@10.0.0.11', { nodeId: 'n2' })
    const found = await fixture.links.test(id, undefined, never)
    expect(
      found.map(({ hostname, way: by, address, state }) => [hostname, by, address, state.state]),
    ).toEqual([
      ['node1', 'connection', 'ops@10.0.0.11', 'ready'],
      ['node2', 'throughManager', 'ops@10.0.0.12 through ops@10.0.0.11', 'ready'],
      ['node3', 'direct', 'ops@10.0.0.13', 'ready'],
    ])
    expect(fixture.opened.find(({ address }) => address.includes('through'))?.secrets.hops).toEqual([
      'secret',
      'secret',
    ])
  })
  it('reports the user’s root access', async () => {
    expect((await fixture.testNode('n2')).state).toMatchObject({
      state: 'ready',
      engineVersion: '26.1',
      root: 'sudo',
    })
  })
  it('tries the next route if a different node responds at the address', async () => {
    fixture.machines.set('ops@10.0.0.12', { nodeId: 'n3' })
    fixture.machines.set('ops@10.0.0.12 through ops@10.0.0.11', { nodeId: 'n2' })
    expect(await fixture.testNode('n2')).toMatchObject({ way: 'throughManager', state: { state: 'ready' } })
    expect(fixture.opened.find(({ address }) => address === 'ops@10.0.0.12')?.host.closed).toBe(true)
  })
  it('reports the wrong node if no other route is left', async () => {
    fixture.machines.set('ops@10.0.0.12', { nodeId: 'n3' })
    expect((await fixture.testNode('n2')).state).toMatchObject({
      state: 'failed',
      error: {
        code: 'nodeLink.otherMachine',
        message: 'ops@10.0.0.12 connects to n3, which is a different node.',
      },
    })
  })
  it('does not retry a rejected password through the manager', async () => {
    fixture.machines.set('ops@10.0.0.12', new AppError('ssh.authFailed', 'Refused.'))
    expect((await fixture.testNode('n2')).state).toMatchObject({
      state: 'failed',
      error: { code: 'ssh.authFailed' },
    })
    expect(fixture.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it('stops at an unknown host key and reports its fingerprint', async () => {
    const details = { host: '10.0.0.12', port: 22, fingerprint: 'SHA256:x', key: 'ssh-ed25519 AAAA' }
    fixture.machines.set('ops@10.0.0.12', new AppError('ssh.hostKeyUnknown', 'Not known.', { details }))
    expect((await fixture.testNode('n2')).state).toMatchObject({
      state: 'failed',
      error: { code: 'ssh.hostKeyUnknown', details },
    })
    expect(fixture.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it('does not wait for an unresponsive route if another one works', async () => {
    fixture.machines.set('ops@10.0.0.12', 'silent')
    fixture.machines.set('ops@10.0.0.12 through ops@10.0.0.11', { nodeId: 'n2' })
    expect(await fixture.testNode('n2')).toMatchObject({ way: 'throughManager', state: { state: 'ready' } })
  })
  it('is repeated automatically after a host key is trusted', async () => {
    fixture.machines.set('ops@10.0.0.12', new AppError('ssh.hostKeyUnknown', 'Not known.'))
    fixture.machines.delete('ops@10.0.0.13')
    await fixture.links.test(id, undefined, never)
    fixture.machines.set('ops@10.0.0.12', { nodeId: 'n2' })
    fixture.opened.length = 0
    fixture.links.retryUntrusted()
    for await (const [, second] of fixture.links.watch(id, never)) if (second?.state.state === 'ready') break
    expect(fixture.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it('lists every route that it tried', async () => {
    fixture.machines.delete('ops@10.0.0.12')
    const { state } = await fixture.testNode('n2')
    expect(state).toMatchObject({
      error: { details: { tried: [{ way: 'direct' }, { way: 'throughManager' }] } },
    })
  })
  it('reaches only the connected node over TLS', async () => {
    fixture.route = {
      ...fixture.route,
      endpoint: endpoint.parse({ kind: 'tls', host: 'h', ca: 'a', cert: 'b', key: 'c' }),
      secrets: { hops: [] },
    }
    fixture.machines.set('tls h:2376', { nodeId: 'n1' })
    expect((await fixture.testNode('n1')).state.state).toBe('ready')
    expect(await fixture.testNode('n2')).toMatchObject({
      way: null,
      address: '',
      state: { state: 'failed', error: { code: 'nodeLink.none' } },
    })
  })
  it('rejects an unknown node', async () => {
    await expect(fixture.links.test(id, 'n9', never)).rejects.toMatchObject({ code: 'engine.notFound' })
  })
})
