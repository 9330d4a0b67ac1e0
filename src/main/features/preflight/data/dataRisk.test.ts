import { expect, it } from 'vitest'
import { sampleNode } from '#testing/state/samples.ts'
import { stub } from '#testing/stub.ts'
import { findNodeMoveRisk } from './dataRisk.ts'

it.each([
  ['the other nodes are at their maximum', 1, 'abc', false],
  ['they can take another task', 2, 'abc', true],
  ['a fourth node is free', 1, 'abcd', true],
])('checks the drain of one of three replicas with a volume if %s', (_, MaxReplicas, ids, isRisk) => {
  const spec = {
    Name: 'kv',
    Mode: { Replicated: { Replicas: 3 } },
    TaskTemplate: { Placement: { MaxReplicas } },
  }
  const nodes = new Map(
    ids.split('').map((id) => [id, sampleNode({ id, availability: id === 'a' ? 'drain' : 'active' })]),
  )
  const change = { id: 'kv', name: 'kv', before: spec, after: spec, restarts: false }
  const risk = findNodeMoveRisk(
    change,
    stub({ nodes: ['a', 'b', 'c'] }),
    [stub({ source: 'data', path: null })],
    nodes,
  )
  expect(risk !== null).toBe(isRisk)
})
