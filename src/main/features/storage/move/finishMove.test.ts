// Recovery from a crash between the spec changes of two services, which is too brief for a lab test to hit.
import { expect, onTestFinished, test } from 'vitest'
import { toolsWith } from '../../../../testing/actions/toolsFixture.ts'
import { fakeEngine } from '../../../../testing/engine/fakeEngine.ts'
import { runToEnd } from '../../../core/actions/steps.ts'
import { finishMove } from './finishMove.ts'
import { Move, type MoveRecord, type Side } from './moveRecord.ts'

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
