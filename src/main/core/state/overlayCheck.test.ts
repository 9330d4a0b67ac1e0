import { afterEach, beforeAll, expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeEngine, type FakeEngine, type FakeResponse } from '#testing/engine/fakeEngine.ts'
import { lacksOverlays, explainOverlayError } from './overlayCheck.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const { signal } = new AbortController()
const mesh = { Id: 'mesh', Name: 'ingress', Driver: 'overlay', Scope: 'swarm', Ingress: true }
const managing = { Name: 'node1', Swarm: { LocalNodeState: 'active', ControlAvailable: true } }

let fake: FakeEngine | null = null
afterEach(async () => fake?.close())

async function engine(responses: Readonly<Record<string, () => unknown>>) {
  fake = await fakeEngine(({ path }): FakeResponse | undefined => {
    const respond = responses[path]
    return respond === undefined ? undefined : { body: respond() }
  })
  return fake.engine
}

it('detects a node that never becomes a peer of the ingress network', async () => {
  const docker = await engine({
    '/networks': () => [mesh],
    '/networks/mesh': () => ({ ...mesh, Peers: null }),
  })
  expect(await lacksOverlays(docker, signal, 300)).toBe(true)
})

it('accepts a node that becomes a peer shortly after swarm mode starts', async () => {
  let polls = 0
  const peers = () => ({ ...mesh, Peers: (polls += 1) < 3 ? null : [{ Name: 'node1' }] })
  expect(
    await lacksOverlays(await engine({ '/networks': () => [mesh], '/networks/mesh': peers }), signal),
  ).toBe(false)
  expect(polls).toBe(3)
})

it('waits for a restarted manager to list the ingress network', async () => {
  let polls = 0
  const docker = await engine({
    '/networks': () => ((polls += 1) < 3 ? [] : [mesh]),
    '/networks/mesh': () => ({ ...mesh, Peers: null }),
  })
  expect(await lacksOverlays(docker, signal, 1000)).toBe(true)
})

it('reports nothing if the swarm has no ingress network', async () => {
  expect(await lacksOverlays(await engine({ '/networks': () => [] }), signal, 0)).toBe(false)
})

it('replaces a network creation error only if overlay networking is broken', async () => {
  const refused = new AppError('engine.failed', 'no VNI provided')
  const responses = (peers: unknown, info: unknown = managing) => ({
    '/info': () => info,
    '/networks': () => [mesh],
    '/networks/mesh': () => ({ ...mesh, Peers: peers }),
  })
  expect(await explainOverlayError(await engine(responses(null)), refused, signal)).toMatchObject({
    code: 'engine.failed',
    message: 'node1 is a swarm manager, but Docker cannot create overlay networks there.',
    cause: refused,
  })
  await fake?.close()
  expect(await explainOverlayError(await engine(responses([{}])), refused, signal)).toBe(refused)
  await fake?.close()
  const outside = { ...managing, Swarm: { LocalNodeState: 'inactive' } }
  expect(await explainOverlayError(await engine(responses(null, outside)), refused, signal)).toBe(refused)
})
