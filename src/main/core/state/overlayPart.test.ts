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

it('detects a node that never becomes a peer of the ingress network', async () => {
  const on = await engine({ '/networks': () => [mesh], '/networks/mesh': () => ({ ...mesh, Peers: null }) })
  expect(await lacksOverlays(on, signal, 300)).toBe(true)
})

it('accepts a node that becomes a peer shortly after swarm mode starts', async () => {
  let looks = 0
  const peers = () => ({ ...mesh, Peers: (looks += 1) < 3 ? null : [{ Name: 'node1' }] })
  expect(
    await lacksOverlays(await engine({ '/networks': () => [mesh], '/networks/mesh': peers }), signal),
  ).toBe(false)
  expect(looks).toBe(3)
})

it('waits for a restarted manager to list the ingress network', async () => {
  let looks = 0
  const on = await engine({
    '/networks': () => ((looks += 1) < 3 ? [] : [mesh]),
    '/networks/mesh': () => ({ ...mesh, Peers: null }),
  })
  expect(await lacksOverlays(on, signal, 1000)).toBe(true)
})

it('reports nothing if the swarm has no ingress network', async () => {
  expect(await lacksOverlays(await engine({ '/networks': () => [] }), signal, 0)).toBe(false)
})

it('replaces a network creation error only if overlay networking is broken', async () => {
  const refused = new AppError('engine.failed', 'no VNI provided')
  const answers = (peers: unknown, info: unknown = managing) => ({
    '/info': () => info,
    '/networks': () => [mesh],
    '/networks/mesh': () => ({ ...mesh, Peers: peers }),
  })
  expect(await overlayRefusal(await engine(answers(null)), refused, signal)).toMatchObject({
    code: 'engine.failed',
    message: 'node1 is a swarm manager, but Docker cannot create overlay networks there.',
    cause: refused,
  })
  await fake?.close()
  expect(await overlayRefusal(await engine(answers([{}])), refused, signal)).toBe(refused)
  await fake?.close()
  const outside = { ...managing, Swarm: { LocalNodeState: 'inactive' } }
  expect(await overlayRefusal(await engine(answers(null, outside)), refused, signal)).toBe(refused)
})
