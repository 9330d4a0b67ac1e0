import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { endpoint } from '../../../shared/model/connection.ts'
import { id, never, threeNodes, type ThreeNodes } from '../../../testing/docker/threeNodesFixture.ts'

let ground: ThreeNodes
beforeEach(async () => {
  ground = await threeNodes()
})
afterEach(() => ground.close())

describe('a node connection test', () => {
  it('reaches each node by its first working route, using the connection’s secret', async () => {
    ground.machines.delete('ops@10.0.0.12')
    ground.machines.set('ops@10.0.0.12 through ops@10.0.0.11', { nodeId: 'n2' })
    const found = await ground.links.test(id, undefined, never)
    expect(
      found.map(({ hostname, way: by, address, state }) => [hostname, by, address, state.state]),
    ).toEqual([
      ['node1', 'connection', 'ops@10.0.0.11', 'ready'],
      ['node2', 'throughManager', 'ops@10.0.0.12 through ops@10.0.0.11', 'ready'],
      ['node3', 'direct', 'ops@10.0.0.13', 'ready'],
    ])
    expect(ground.opened.find(({ address }) => address.includes('through'))?.secrets.hops).toEqual([
      'secret',
      'secret',
    ])
  })
  it('reports the user’s root access', async () => {
    expect((await ground.one('n2')).state).toMatchObject({
      state: 'ready',
      engineVersion: '26.1',
      root: 'sudo',
    })
  })
  it('tries the next route if a different node responds at the address', async () => {
    ground.machines.set('ops@10.0.0.12', { nodeId: 'n3' })
    ground.machines.set('ops@10.0.0.12 through ops@10.0.0.11', { nodeId: 'n2' })
    expect(await ground.one('n2')).toMatchObject({ way: 'throughManager', state: { state: 'ready' } })
    expect(ground.opened.find(({ address }) => address === 'ops@10.0.0.12')?.host.closed).toBe(true)
  })
  it('reports the wrong node if no other route is left', async () => {
    ground.machines.set('ops@10.0.0.12', { nodeId: 'n3' })
    expect((await ground.one('n2')).state).toMatchObject({
      state: 'failed',
      error: {
        code: 'nodeLink.otherMachine',
        message: 'ops@10.0.0.12 connects to n3, which is a different node.',
      },
    })
  })
  it('does not retry a rejected password through the manager', async () => {
    ground.machines.set('ops@10.0.0.12', new AppError('ssh.authFailed', 'Refused.'))
    expect((await ground.one('n2')).state).toMatchObject({
      state: 'failed',
      error: { code: 'ssh.authFailed' },
    })
    expect(ground.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it('stops at an unknown host key and reports its fingerprint', async () => {
    const details = { host: '10.0.0.12', port: 22, fingerprint: 'SHA256:x', key: 'ssh-ed25519 AAAA' }
    ground.machines.set('ops@10.0.0.12', new AppError('ssh.hostKeyUnknown', 'Not known.', { details }))
    expect((await ground.one('n2')).state).toMatchObject({
      state: 'failed',
      error: { code: 'ssh.hostKeyUnknown', details },
    })
    expect(ground.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it('does not wait for an unresponsive route if another one works', async () => {
    ground.machines.set('ops@10.0.0.12', 'silent')
    ground.machines.set('ops@10.0.0.12 through ops@10.0.0.11', { nodeId: 'n2' })
    expect(await ground.one('n2')).toMatchObject({ way: 'throughManager', state: { state: 'ready' } })
  })
  it('is repeated automatically after a host key is trusted', async () => {
    ground.machines.set('ops@10.0.0.12', new AppError('ssh.hostKeyUnknown', 'Not known.'))
    ground.machines.delete('ops@10.0.0.13')
    await ground.links.test(id, undefined, never)
    ground.machines.set('ops@10.0.0.12', { nodeId: 'n2' })
    ground.opened.length = 0
    ground.links.retryUntrusted()
    for await (const [, second] of ground.links.watch(id, never)) if (second?.state.state === 'ready') break
    expect(ground.addresses()).toEqual(['ops@10.0.0.12'])
  })
  it('lists every route that it tried', async () => {
    ground.machines.delete('ops@10.0.0.12')
    const { state } = await ground.one('n2')
    expect(state).toMatchObject({
      error: { details: { tried: [{ way: 'direct' }, { way: 'throughManager' }] } },
    })
  })
  it('reaches only the connected node over TLS', async () => {
    ground.way = {
      ...ground.way,
      endpoint: endpoint.parse({ kind: 'tls', host: 'h', ca: 'a', cert: 'b', key: 'c' }),
      secrets: { hops: [] },
    }
    ground.machines.set('tls h:2376', { nodeId: 'n1' })
    expect((await ground.one('n1')).state.state).toBe('ready')
    expect(await ground.one('n2')).toMatchObject({
      way: null,
      address: '',
      state: { state: 'failed', error: { code: 'nodeLink.none' } },
    })
  })
  it('rejects an unknown node', async () => {
    await expect(ground.links.test(id, 'n9', never)).rejects.toMatchObject({ code: 'engine.notFound' })
  })
})
