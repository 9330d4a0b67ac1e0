// Removing a network can be undone only if an identical network can be created.
import { afterEach, expect, it } from 'vitest'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { readNetworkContext, removeNetwork } from './networkActions.ts'
import { removeNetworkPreview } from './networkPreviews.ts'

const { signal } = new AbortController()
let fake: FakeEngine | undefined
afterEach(() => fake?.close())

const pool = { Subnet: '10.9.0.0/24', Gateway: '10.9.0.1' }
const overlay = { Id: 'n1', Name: 'front', Driver: 'overlay', Scope: 'swarm', IPAM: { Config: [pool] } }

async function previewAndRemove(network: object) {
  fake = await fakeEngine(({ method, path }) => {
    if (method === 'DELETE') return { status: 204, body: '' }
    return { body: path === '/services' ? [] : network }
  })
  const { note } = removeNetworkPreview(await readNetworkContext(fake.engine, 'front', signal))
  const { undo } = await removeNetwork(fake.engine, { kind: 'network.remove', network: 'front' }, signal)
  return { note, undo }
}

it('undo recreates an overlay network with its subnets', async () => {
  const { note, undo } = await previewAndRemove(overlay)
  expect(note).toMatch(/^Can be undone/)
  expect(undo).toMatchObject({
    kind: 'network.create',
    name: 'front',
    subnets: [{ subnet: '10.9.0.0/24', gateway: '10.9.0.1' }],
  })
})

it.each([
  ['a swarm-scoped macvlan network', { ...overlay, Driver: 'macvlan' }],
  ['a network configured from another network', { ...overlay, ConfigFrom: { Network: 'front-config' } }],
  [
    'a network with reserved addresses',
    { ...overlay, IPAM: { Config: [{ ...pool, AuxiliaryAddresses: { router: '10.9.0.2' } }] } },
  ],
  ['a network with an IPAM plugin', { ...overlay, IPAM: { Driver: 'infoblox', Config: [pool] } }],
])('warns that removing %s cannot be undone', async (_, network) => {
  expect(await previewAndRemove(network)).toEqual({ note: 'Cannot be undone.', undo: null })
})
