// Removing a network can be taken back only where that makes the same one again.
import { afterEach, expect, it } from 'vitest'
import { fakeEngine, type FakeEngine } from '../../../testing/engine/fakeEngine.ts'
import { networkScene, removeNetwork } from './networkActions.ts'
import { removeNetworkPreview } from './networkPreviews.ts'

const { signal } = new AbortController()
let stand: FakeEngine | undefined
afterEach(() => stand?.close())

const pool = { Subnet: '10.9.0.0/24', Gateway: '10.9.0.1' }
const overlay = { Id: 'n1', Name: 'front', Driver: 'overlay', Scope: 'swarm', IPAM: { Config: [pool] } }

async function removed(network: object) {
  stand = await fakeEngine(({ method, path }) => {
    if (method === 'DELETE') return { status: 204, body: '' }
    return { body: path === '/services' ? [] : network }
  })
  const { note } = removeNetworkPreview(await networkScene(stand.engine, 'front', signal))
  const { undo } = await removeNetwork(stand.engine, { kind: 'network.remove', network: 'front' }, signal)
  return { note, undo }
}

it('an overlay network is made again with its subnets', async () => {
  const { note, undo } = await removed(overlay)
  expect(note).toMatch(/^Can be undone/)
  expect(undo).toMatchObject({
    kind: 'network.create',
    name: 'front',
    subnets: [{ subnet: '10.9.0.0/24', gateway: '10.9.0.1' }],
  })
})

it.each([
  ['a macvlan network of the swarm', { ...overlay, Driver: 'macvlan' }],
  ['one with the settings of another', { ...overlay, ConfigFrom: { Network: 'front-config' } }],
  [
    'one with reserved addresses',
    { ...overlay, IPAM: { Config: [{ ...pool, AuxiliaryAddresses: { router: '10.9.0.2' } }] } },
  ],
  ['one whose addresses a plugin gives out', { ...overlay, IPAM: { Driver: 'infoblox', Config: [pool] } }],
])('%s is gone for good, which is said before', async (_, network) => {
  expect(await removed(network)).toEqual({ note: 'Cannot be undone.', undo: null })
})
