// Services refer to the `host` network by a swarm-scoped ID that GET /networks does not list.
import { afterEach, expect, it } from 'vitest'
import { fakeEngine, type FakeEngine } from '#testing/engine/fakeEngine.ts'
import { canonicalizeSpec } from '#core/compose/canonicalizeSpec.ts'
import { networkNames, readLiveSwarm } from './readLiveSwarm.ts'

const { signal } = new AbortController()
let fake: FakeEngine | null = null
afterEach(() => fake?.close())

const spec = (target: string) => ({ TaskTemplate: { Networks: [{ Target: target }] } })
const service = (name: string, target: string) => ({
  ID: name,
  Version: { Index: 1 },
  Spec: { Name: name, ...spec(target) },
})

/** @param networks responses to GET /networks/{id} for unlisted networks */
async function read(networks: Readonly<Record<string, unknown>>) {
  fake = await fakeEngine(({ path }) => {
    const lists: Readonly<Record<string, unknown>> = {
      '/services': [service('one', 'swarm-host'), service('two', 'swarm-host'), service('three', 'front')],
      '/networks': [
        { Id: 'local-host', Name: 'host', Scope: 'local', Driver: 'host' },
        { Id: 'front', Name: 'shop_front', Scope: 'swarm', Driver: 'overlay' },
      ],
      '/secrets': [],
      '/configs': [],
    }
    const body = lists[path] ?? networks[path]
    return body === undefined ? undefined : { body }
  })
  const live = await readLiveSwarm(fake.engine, signal)
  const inspected = fake.requests.filter(({ path }) => path.startsWith('/networks/')).map(({ path }) => path)
  return { live, looked: inspected }
}

it('resolves the swarm’s host network with a single request', async () => {
  const { live, looked: inspected } = await read({
    '/networks/swarm-host': {
      Id: 'swarm-host',
      Name: 'host',
      Scope: 'swarm',
      Driver: '',
      Options: null,
      IPAM: { Driver: '', Options: null, Config: null },
      Labels: { 'com.docker.swarm.predefined': 'true' },
    },
  })
  const names = networkNames(live.networks)
  const [one] = live.services
  expect(canonicalizeSpec(one?.spec ?? {}, names)).toMatchObject(canonicalizeSpec(spec('host'), names))
  expect(inspected).toEqual(['/networks/swarm-host'])
})

it('still reads services if their network cannot be inspected', async () => {
  const { live } = await read({})
  expect([live.services.length, live.networks.length]).toEqual([3, 2])
})
