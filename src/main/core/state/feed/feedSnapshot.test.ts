import { expect, it } from 'vitest'
import type { Task } from '#shared/model/swarm/task.ts'
import { suggestRollback } from '#shared/state/explainPlacement.ts'
import { sampleNode, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'
import { diagnoseService } from '../health/diagnoseService.ts'
import { normalizeNetwork } from '../records/networkRecord.ts'
import { withNetworks, withServices, withTasks, type FeedSnapshot } from './feedSnapshot.ts'

const NOW = 1_000_000
const at = (seconds: number) => new Date(seconds * 1000).toISOString()
const empty: FeedSnapshot = {
  state: sampleState({ nodes: [sampleNode()] }),
  tasksOf: new Map(),
  exitsOf: new Map(),
}
const update = { state: 'paused', message: '', startedAt: at(900), completedAt: null } as const
const service = sampleService({ running: 0, canRollBack: true, update })
const task = (state: Task['state'], from: number, to = from + 1, slot = 1) =>
  sampleTask({
    id: `t${from}`,
    state,
    slot,
    containerId: 'c',
    startedAt: null,
    createdAt: at(from),
    since: at(to),
  })
const poll = (before: FeedSnapshot, earlier: Task[], polled = service) =>
  withTasks(
    withServices(before, [polled], null, NOW),
    new Map([[service.id, [task('failed', 901), ...earlier]]]),
    NOW,
  ).snapshot

function offersRollback({ state }: FeedSnapshot): boolean {
  const current = state.services.get(service.id)!
  const isOffered = diagnoseService(current, state, true).action?.action.kind === 'service.rollback'
  expect(suggestRollback(current)).toHaveLength(Number(isOffered))
  return isOffered
}

it.each([
  ['was rejected', false, [task('shutdown', 898), task('rejected', 890)]],
  ['crashed, unlike an older one', false, [task('failed', 890), task('shutdown', 0, 880)]],
  ['ran at its second attempt', true, [task('shutdown', 10, 900), task('rejected', 0)]],
  ['ran for a while', true, [task('failed', 0, 890)]],
  ['still runs in another slot', true, [task('failed', 890), task('running', 0, 1, 2)]],
  ['has no known tasks', true, []],
])('if the previous version %s, a rollback is offered: %s', (_, expected, earlier) => {
  expect(offersRollback(poll(empty, earlier))).toBe(expected)
})

it('remembers a broken version after its tasks are pruned, until the next update', () => {
  const pruned = poll(poll(poll(empty, [task('rejected', 890)]), []), [])
  expect(offersRollback(pruned)).toBe(false)
  const ran = [task('shutdown', 910, 990)]
  expect(
    offersRollback(poll(poll(pruned, ran), ran, { ...service, update: { ...update, startedAt: at(990) } })),
  ).toBe(true)
})

it('treats a network as the host network only while it is not listed', () => {
  const overlays = (...ids: string[]) => ids.map((Id) => normalizeNetwork({ Id, Driver: 'overlay' }))
  const before = poll(withNetworks(empty, overlays('ingress')), [], { ...service, networks: ['new'] })
  const after = withNetworks(before, overlays('ingress', 'new'))
  expect([before, after].map(({ state }) => state.services.get(service.id)?.usesHostNetwork)).toEqual([
    true,
    undefined,
  ])
})
