import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import {
  id,
  never,
  own,
  pictureOf,
  ssh,
  threeNodes,
  type ThreeNodes,
} from '../../../testing/docker/threeNodesFixture.ts'

let ground: ThreeNodes
beforeEach(async () => {
  ground = await threeNodes()
})
afterEach(() => ground.close())

describe('a custom route', () => {
  it('is tested, saved with its secret encrypted and used from then on', async () => {
    const link = await ground.links.set(id, 'n3', own, never)
    expect(link).toMatchObject({ way: 'own', address: 'root@nat', state: { state: 'ready', root: 'root' } })
    expect(JSON.stringify(link)).not.toContain('own secret')
    expect(readFileSync(join(ground.folder, 'swarmdeck.db')).includes('own secret')).toBe(false)
    await ground.restart()
    expect((await ground.links.host(id, 'n3', never)).address).toBe('root@nat')
    expect(ground.opened.at(-1)?.secrets.hops).toEqual(['own secret'])
  })
  it('is rejected and not saved if it reaches a different node', async () => {
    ground.machines.set('root@nat', { nodeId: 'n2' })
    await expect(ground.links.set(id, 'n3', own, never)).rejects.toMatchObject({
      code: 'nodeLink.otherMachine',
    })
    expect(await ground.one('n3')).toMatchObject({ way: 'direct', own: null })
    expect(ground.opened[0]?.host.closed).toBe(true)
  })
  it('keeps the saved password for the same login if none is given', async () => {
    await ground.links.set(id, 'n3', own, never)
    await ground.links.set(id, 'n3', ssh({ host: 'nat', user: 'root' }), never)
    expect(ground.opened.at(-1)?.secrets.hops).toEqual(['own secret'])
  })
  it('reuses the manager’s password only for the manager as a jump host', async () => {
    const jump = [{ host: '10.0.0.11', port: 22, user: 'ops', auth: { kind: 'password' as const } }]
    ground.machines.set('ops@inner through ops@10.0.0.11', { nodeId: 'n3' })
    await ground.links.set(id, 'n3', ssh({ host: 'inner', user: 'ops', jump }), never)
    expect(ground.opened.at(-1)?.secrets.hops).toEqual([null, 'secret'])
  })
  it('for a login is tried directly, then through the current manager', async () => {
    const login = {
      host: '10.0.0.13',
      port: 22,
      user: 'root',
      auth: { kind: 'password', password: 'p' },
    } as const
    ground.machines.set('root@10.0.0.13 through ops@10.0.0.11', { nodeId: 'n3' })
    const link = await ground.links.setLogin(id, 'n3', login, never)
    expect(link).toMatchObject({ way: 'own', address: 'root@10.0.0.13 through ops@10.0.0.11' })
    expect(ground.opened.map(({ secrets }) => secrets.hops)).toEqual([['p'], ['p', 'secret']])
    await ground.restart()
    expect((await ground.links.host(id, 'n3', never)).address).toBe('root@10.0.0.13 through ops@10.0.0.11')
    expect(ground.opened.at(-1)?.secrets.hops).toEqual(['p', 'secret'])
  })
  it('is not saved if its credentials are rejected', async () => {
    ground.machines.set('root@10.0.0.13', new AppError('ssh.authFailed', 'Refused.'))
    const login = { host: '10.0.0.13', port: 22, user: 'root', auth: { kind: 'agent' } } as const
    await expect(ground.links.setLogin(id, 'n3', login, never)).rejects.toMatchObject({
      code: 'ssh.authFailed',
    })
    expect(await ground.one('n3')).toMatchObject({ way: 'direct', own: null })
  })
  it('can be cleared with its secret, which restores the default routes', async () => {
    await ground.links.set(id, 'n3', own, never)
    expect(await ground.links.clear(id, 'n3')).toMatchObject({
      way: 'direct',
      own: null,
      state: { state: 'untested' },
    })
    expect(ground.store.secrets.one(`node:${id}:n3`)).toBeNull()
    expect((await ground.one('n3')).address).toBe('ops@10.0.0.13')
  })
  it('from setup is available before the first snapshot', async () => {
    ground.picture = null
    const node = { nodeId: 'n2', hostname: 'node2', address: '10.0.0.12', manager: true }
    await ground.links.remember(id, node, { endpoint: own, secrets: { hops: ['from set-up'] } })
    ground.machines.set('root@nat', { nodeId: 'n2' })
    expect(ground.links.known(id)).toEqual([node])
    await ground.links.host(id, 'n2', never)
    expect(ground.opened[0]?.secrets.hops).toEqual(['from set-up'])
    ground.picture = pictureOf('n1')
    await ground.tellChange()
    expect(ground.links.known(id).map(({ nodeId }) => nodeId)).toEqual(['n1', 'n2'])
  })
})
