// Tests recovery from failures that cannot be timed precisely on a real swarm.
import { expect, onTestFinished, test } from 'vitest'
import { toolsWith } from '#testing/actions/actionDepsFixture.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { byId, nodeOf } from '#testing/services/swarmFixtures.ts'
import { runToEnd } from '#core/actions/steps.ts'
import type { Pin, PinJournal } from '#core/actions/actionTools.ts'
import { emptyClusterState } from '#core/state/clusterState.ts'
import { removePin } from '../temporaryConstraints.ts'
import { finishMove } from './finishMove.ts'
import { moveNeedsPin, Move, MOVE_LABEL, type MoveRecord, type Side } from './moveJournalEntry.ts'

const constraints = { source: ['node.hostname==old'], target: ['node.hostname==new'] }
const volume = { source: 'data', target: 'data-2' }
const node = (name: string) => ({ id: name, hostname: name, reference: name })
const record: MoveRecord = {
  kind: 'service.move',
  id: 'move',
  phase: 'switching',
  keepsCopies: true,
  stackFile: false,
  nodes: { source: node('old'), target: node('new') },
  volumes: [volume],
  services: ['a', 'b'].map((id) => ({ id, name: id, replicas: 1, constraints })),
}
const specOf = (Name: string, side: Side, Replicas: number) => ({
  Name,
  Mode: { Replicated: { Replicas } },
  TaskTemplate: {
    ContainerSpec: { Image: 'web', Mounts: [{ Type: 'volume', Source: volume[side], Target: '/data' }] },
    Placement: { Constraints: constraints[side] },
  },
})

test.each([
  ['is reverted', 0, 'source'],
  ['is completed if someone has started a service on the new node', 1, 'target'],
] as const)('a half-switched move %s', async (_, replicas, side) => {
  const specs: Record<string, unknown> = { a: specOf('a', 'target', replicas), b: specOf('b', 'source', 0) }
  const fake = await fakeEngine(({ method, path, body }) => {
    const ID = /services\/(\w+)/.exec(path)?.[1] ?? ''
    if (method === 'POST') specs[ID] = body
    return { body: { ID, Version: { Index: 1 }, Spec: specs[ID] } }
  })
  onTestFinished(() => fake.close())
  const move = new Move(record, toolsWith({}))
  for (const service of record.services) move.stopped.add(service)

  const tools = { engine: async () => fake.engine, state: () => expect.unreachable() }
  await runToEnd(finishMove(move, tools, new AbortController().signal))

  expect(specs).toEqual({ a: specOf('a', side, 1), b: specOf('b', side, 1) })
})

test.each([
  ['until the copy is removed', false, ['DELETE', 'POST']],
  ['permanently if the copy is kept', true, []],
])('with an unreachable target, a reverted service stays pinned %s', async (_, keepsCopies, expected) => {
  const { signal } = new AbortController()
  const changes: string[] = []
  const fake = await fakeEngine(({ method, path }) => {
    if (path.includes('/containers')) return { body: [] }
    if (method !== 'GET') changes.push(method)
    return path.includes('/volumes')
      ? { body: { Name: volume.target, Driver: 'local', Labels: { [MOVE_LABEL]: record.id } } }
      : { body: { ID: 'a', Version: { Index: 1 }, Spec: specOf('a', 'source', 0) } }
  })
  onTestFinished(() => fake.close())
  let entry: MoveRecord | null = { ...record, phase: 'copying', keepsCopies }
  let pin: Pin | null = { id: 'a', name: 'a', nodes: ['old'], constraints: constraints.source }
  const pins: PinJournal = {
    get: () => pin,
    add() {},
    remove: () => void (pin = null),
    releaseLater() {},
    isHeld: (id) => moveNeedsPin(entry, id),
  }
  const nodes = byId(['old', 'new'].map((id) => nodeOf(id, { id })))
  const state = { ...emptyClusterState({ state: 'idle' }), nodes }
  const { moves, replicaJournal } = toolsWith({})
  async function finishAndUnpin(unreachable: string): Promise<void> {
    const tools = toolsWith({
      clusterState: async () => state,
      nodeHost: async (id) =>
        id === unreachable ? Promise.reject(new Error('unreachable')) : fakeHost({ engine: fake.engine }),
      moves: { ...moves, save: (_id, saved) => void (entry = saved) },
      replicaJournal: { ...replicaJournal, pins },
    })
    const move = new Move(entry ?? expect.unreachable(), tools)
    await runToEnd(finishMove(move, { engine: async () => fake.engine, state: () => state }, signal))
    if (pin !== null) await removePin(fake.engine, pin, pins, signal)
  }

  await finishAndUnpin('new')
  expect(changes).toEqual([])
  await finishAndUnpin('')
  expect({ changes, entry, pin }).toEqual({ changes: expected, entry: null, pin: null })
})

test('removes the copy of a reverted move after Swarm has deleted the containers of its failed tasks', async () => {
  const failedTask = { Id: 'c', State: 'exited', Labels: { 'com.docker.swarm.task.id': 't' } }
  const listings = [[failedTask], [failedTask]]
  const deleted: string[] = []
  const fake = await fakeEngine(({ method, path }) => {
    if (path.includes('/containers/json')) return { body: listings.shift() ?? [] }
    if (path.includes('/containers')) return { body: [] }
    if (method === 'DELETE') deleted.push(path)
    return { body: { Name: volume.target, Driver: 'local', Labels: { [MOVE_LABEL]: record.id } } }
  })
  onTestFinished(() => fake.close())
  const state = { ...emptyClusterState({ state: 'idle' }), nodes: byId([nodeOf('new', { id: 'new' })]) }
  const move = new Move(
    { ...record, phase: 'settled', keepsCopies: false, hasAbandonedCopy: true },
    toolsWith({ clusterState: async () => state, nodeHost: async () => fakeHost({ engine: fake.engine }) }),
  )

  const tools = { engine: async () => fake.engine, state: () => state }
  await runToEnd(finishMove(move, tools, new AbortController().signal))

  expect(deleted).toEqual([expect.stringContaining(`/volumes/${volume.target}`)])
  expect([...move.warnings]).toEqual([])
})
