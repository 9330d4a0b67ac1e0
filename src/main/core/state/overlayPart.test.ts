// How an engine is told that manages a swarm, but has no part in its overlay networks.
import { afterEach, beforeAll, expect, it } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { fakeEngine, type FakeEngine, type FakeResponse } from '../../../testing/engine/fakeEngine.ts'
import { lacksOverlays, overlayRefusal } from './overlayPart.ts'
import { startFastClock } from '../../../testing/fastClock.ts'

beforeAll(startFastClock)

const { signal } = new AbortController()
const mesh = { Id: 'mesh', Name: 'ingress', Driver: 'overlay', Scope: 'swarm', Ingress: true }
const managing = { Name: 'node1', Swarm: { LocalNodeState: 'active', ControlAvailable: true } }

let fake: FakeEngine | null = null
afterEach(async () => fake?.close())

async function engine(answers: Readonly<Record<string, () => unknown>>) {
  fake = await fakeEngine(({ path }): FakeResponse | undefined => {
    const answer = answers[path]
    return answer === undefined ? undefined : { body: answer() }
  })
  return fake.engine
}

it('is one that is no peer of the ingress network, not even after a while', async () => {
  const on = await engine({ '/networks': () => [mesh], '/networks/mesh': () => ({ ...mesh, Peers: null }) })
  expect(await lacksOverlays(on, signal, 300)).toBe(true)
})

it('is not one that becomes a peer a moment after its part in the swarm has begun', async () => {
  let looks = 0
  const peers = () => ({ ...mesh, Peers: (looks += 1) < 3 ? null : [{ Name: 'node1' }] })
  expect(
    await lacksOverlays(await engine({ '/networks': () => [mesh], '/networks/mesh': peers }), signal),
  ).toBe(false)
  expect(looks).toBe(3)
})

it('is told by its ingress network though a manager that comes back lists that later', async () => {
  let looks = 0
  const on = await engine({
    '/networks': () => ((looks += 1) < 3 ? [] : [mesh]),
    '/networks/mesh': () => ({ ...mesh, Peers: null }),
  })
  expect(await lacksOverlays(on, signal, 1000)).toBe(true)
})

it('is none that can be told by a swarm without an ingress network', async () => {
  expect(await lacksOverlays(await engine({ '/networks': () => [] }), signal, 0)).toBe(false)
})

it('is named where it refuses a network; any other refusal is told as it is', async () => {
  const refused = new AppError('engine.failed', 'no VNI provided')
  const answers = (peers: unknown, info: unknown = managing) => ({
    '/info': () => info,
    '/networks': () => [mesh],
    '/networks/mesh': () => ({ ...mesh, Peers: peers }),
  })
  expect(await overlayRefusal(await engine(answers(null)), refused, signal)).toMatchObject({
    code: 'engine.failed',
    message: 'node1 manages the swarm, but its engine makes no overlay networks.',
    cause: refused,
  })
  await fake?.close()
  expect(await overlayRefusal(await engine(answers([{}])), refused, signal)).toBe(refused)
  await fake?.close()
  const outside = { ...managing, Swarm: { LocalNodeState: 'inactive' } }
  expect(await overlayRefusal(await engine(answers(null, outside)), refused, signal)).toBe(refused)
})
