import { expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { connected, sampleManager, sampleNode, sampleState } from '#testing/state/samples.ts'
import { SnapshotStore } from '../feed/snapshotStore.ts'

const worker = sampleNode({ id: 'n2' })
const reachable = sampleManager('n2')
const unreachable = sampleManager('n2', false)
const at = (seconds: number): string => new Date(seconds * 1_000).toISOString()

/** Publishes each node list one second after the previous one, and returns the final health findings. */
function watch(...reads: SwarmNode[][]) {
  const store = new SnapshotStore(connected)
  const seen = { store, problems: [] as string[], ongoing: [] as string[] }
  store.onDifference(({ health }) => {
    if (health === undefined) return
    seen.problems = health.reasons.map(({ kind }) => kind)
    seen.ongoing = health.ongoing.map(({ text }) => text)
  })
  for (const [index, nodes] of reads.entries()) {
    const state = { ...sampleState({ nodes: [sampleManager('n1', true, true), ...nodes] }), asOf: at(index) }
    store.publishSynced({ ...store.snapshot, state }, connected)
  }
  return seen
}

test.each<[string, SwarmNode[][]]>([
  ['a second manager', [[worker], [{ ...worker, role: 'manager' }], [unreachable], [unreachable]]],
  [
    'a third manager',
    [
      [sampleManager('n3'), worker],
      [sampleManager('n3'), unreachable],
    ],
  ],
  ['a server that joins as a manager', [[], [{ ...unreachable, state: 'unknown' }]]],
  ['a demoted manager', [[reachable], [{ ...unreachable, role: 'worker' }]]],
])('%s is not a problem while its role changes', (_, reads) => {
  expect(watch(...reads).problems).toEqual([])
})

test.each<[string, SwarmNode[][]]>([
  ['an established manager fails', [[reachable], [unreachable]]],
  ['a manager is unreachable at the first read', [[unreachable]]],
  ['a new manager goes down', [[worker], [{ ...unreachable, state: 'down' }]]],
  ['an unreachable manager is demoted', [[unreachable], [{ ...unreachable, role: 'worker' }]]],
])('the quorum is lost if %s', (_, reads) => {
  expect(watch(...reads).problems).toContain('quorumLost')
})

test('a manager that never joins becomes a problem, although no node changes', () => {
  const seen = watch([worker], [unreachable])
  seen.store.update({ asOf: at(50) })
  expect(seen).toMatchObject({ problems: [], ongoing: ['n2 is becoming a manager'] })
  seen.store.update({ asOf: at(62) })
  expect(seen.problems).toEqual(['quorumLost', 'managerUnreachable'])
})

test('a promotion does not hide that the swarm has no leader', () => {
  const seen = watch([worker], [unreachable])
  seen.store.update({ problem: new AppError('swarm.noQuorum', 'No leader.').toData() })
  expect(seen.problems).toEqual(['quorumLost'])
})
