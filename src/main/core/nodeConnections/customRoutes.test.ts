import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import {
  id,
  never,
  customEndpoint,
  createClusterState,
  ssh,
  createThreeNodes,
  type ThreeNodes,
} from '#testing/docker/threeNodesFixture.ts'
import { sampleNode } from '#testing/state/samples.ts'

let fixture: ThreeNodes
beforeEach(async () => {
  fixture = await createThreeNodes()
})
afterEach(() => fixture.close())

describe('a custom route', () => {
  it('is tested, saved with its secret encrypted and used from then on', async () => {
    const link = await fixture.links.set(id, 'n3', customEndpoint, never)
    expect(link).toMatchObject({ way: 'own', address: 'root@nat', state: { state: 'ready', root: 'root' } })
    expect(JSON.stringify(link)).not.toContain('own secret')
    expect(readFileSync(join(fixture.folder, 'swarmdeck.db')).includes('own secret')).toBe(false)
    await fixture.restart()
    expect((await fixture.links.host(id, 'n3', never)).address).toBe('root@nat')
    expect(fixture.opened.at(-1)?.secrets.hops).toEqual(['own secret'])
  })
  it('is copied to the new entry of a server that rejoins', async () => {
    await fixture.links.set(id, 'n3', customEndpoint, never)
    const rejoined = sampleNode({ ...createClusterState('n1', 'n2', 'n3').nodes.get('n3'), id: 'n4' })
    const state = createClusterState('n1', 'n2')
    fixture.snapshot = { ...state, nodes: new Map([...state.nodes, ['n4', rejoined]]) }
    await fixture.notifyChange()
    expect(await fixture.testNode('n4')).toMatchObject({ own: { host: 'nat' } })
  })
  it('is rejected and not saved if it reaches a different node', async () => {
    fixture.machines.set('root@nat', { nodeId: 'n2' })
    await expect(fixture.links.set(id, 'n3', customEndpoint, never)).rejects.toMatchObject({
      code: 'nodeLink.otherMachine',
    })
    expect(await fixture.testNode('n3')).toMatchObject({ way: 'direct', own: null })
    expect(fixture.opened[0]?.host.closed).toBe(true)
  })
  it('keeps the saved password for the same SSH account if no password is given', async () => {
    await fixture.links.set(id, 'n3', customEndpoint, never)
    await fixture.links.set(id, 'n3', ssh({ host: 'nat', user: 'root' }), never)
    expect(fixture.opened.at(-1)?.secrets.hops).toEqual(['own secret'])
  })
  it.each([
    ['lost', null],
    ['outdated', 'old'],
  ])('uses the cluster’s password for the same login only, if its own is %s', async (_, own) => {
    for (const last of [1, 2]) {
      const node = { nodeId: `n${last}`, hostname: `node${last}`, address: `10.0.0.1${last}`, manager: true }
      const endpoint = ssh({ host: node.address, user: 'ops' })
      await fixture.links.remember(id, node, { endpoint, secrets: { hops: [own] } })
    }
    expect(await fixture.testNode('n1')).toMatchObject({ savedSecrets: [0] })
    expect(await fixture.testNode('n2')).toMatchObject({ savedSecrets: own === null ? [] : [0] })
    expect(fixture.opened.map(({ secrets }) => secrets.hops)).toEqual([['secret'], [own]])
  })
  it('reuses the manager’s password only to log in to the manager as a jump host', async () => {
    const jump = [{ host: '10.0.0.11', port: 22, user: 'ops', auth: { kind: 'password' as const } }]
    fixture.machines.set('ops@inner through ops@10.0.0.11', { nodeId: 'n3' })
    await fixture.links.set(id, 'n3', ssh({ host: 'inner', user: 'ops', jump }), never)
    expect(fixture.opened.at(-1)?.secrets.hops).toEqual([null, 'secret'])
  })
  it('with custom SSH credentials is tried directly, then through the current manager', async () => {
    const login = {
      host: '10.0.0.13',
      port: 22,
      user: 'root',
      auth: { kind: 'password', password: 'p' },
    } as const
    fixture.machines.set('root@10.0.0.13 through ops@10.0.0.11', { nodeId: 'n3' })
    const link = await fixture.links.setLogin(id, 'n3', login, never)
    expect(link).toMatchObject({ way: 'own', address: 'root@10.0.0.13 through ops@10.0.0.11' })
    expect(fixture.opened.map(({ secrets }) => secrets.hops)).toEqual([['p'], ['p', 'secret']])
    await fixture.restart()
    expect((await fixture.links.host(id, 'n3', never)).address).toBe('root@10.0.0.13 through ops@10.0.0.11')
    expect(fixture.opened.at(-1)?.secrets.hops).toEqual(['p', 'secret'])
  })
  it('is not saved if its credentials are rejected', async () => {
    fixture.machines.set('root@10.0.0.13', new AppError('ssh.authFailed', 'Refused.'))
    const login = { host: '10.0.0.13', port: 22, user: 'root', auth: { kind: 'agent' } } as const
    await expect(fixture.links.setLogin(id, 'n3', login, never)).rejects.toMatchObject({
      code: 'ssh.authFailed',
    })
    expect(await fixture.testNode('n3')).toMatchObject({ way: 'direct', own: null })
  })
  it('can be cleared with its secret, which restores the default routes', async () => {
    await fixture.links.set(id, 'n3', customEndpoint, never)
    expect(await fixture.links.clear(id, 'n3')).toMatchObject({
      way: 'direct',
      own: null,
      state: { state: 'untested' },
    })
    expect(fixture.store.secrets.get(`node:${id}:n3`)).toBeNull()
    expect((await fixture.testNode('n3')).address).toBe('ops@10.0.0.13')
  })
  it('saved during server setup is available before the cluster state has loaded', async () => {
    fixture.snapshot = null
    const node = { nodeId: 'n2', hostname: 'node2', address: '10.0.0.12', manager: true }
    await fixture.links.remember(id, node, { endpoint: customEndpoint, secrets: { hops: ['from set-up'] } })
    fixture.machines.set('root@nat', { nodeId: 'n2' })
    expect(fixture.links.known(id)).toEqual([node])
    await fixture.links.host(id, 'n2', never)
    expect(fixture.opened[0]?.secrets.hops).toEqual(['from set-up'])
    fixture.snapshot = createClusterState('n1')
    await fixture.notifyChange()
    expect(fixture.links.known(id).map(({ nodeId }) => nodeId)).toEqual(['n1', 'n2'])
  })
})
