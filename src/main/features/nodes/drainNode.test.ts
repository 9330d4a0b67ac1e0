import { beforeAll, expect, test } from 'vitest'
import { AppError } from '../../../shared/errors.ts'
import { made, run, states, taken, three } from '../../../testing/nodes/nodeActionFixture.ts'
import type { FakeSwarm } from '../../../testing/engine/fakeSwarm.ts'
import { rawService, rawTask } from '../../../testing/engine/swarmObjects.ts'
import { startFastClock } from '../../../testing/fastClock.ts'

beforeAll(startFastClock)

const draining = { kind: 'node.drain', node: 'node3', scaleUpFirst: true } as const

test('drains immediately and reports progress until the node is empty', async () => {
  const on = await made({
    nodes: three(),
    services: [rawService('web', 2)],
    tasks: [rawTask('web', 1, 'node3'), rawTask('web', 2, 'node1')],
  })
  const accepted = await run(on, { kind: 'node.drain', node: 'node3', from: 'active' })
  expect(on.nodes.get('id-node3')?.Spec.Availability).toBe('drain')
  expect(accepted).toMatchObject({
    commands: ['docker node update --availability drain node3'],
    undo: { kind: 'node.availability', node: 'id-node3', availability: 'active' },
  })
  const counts: unknown[] = []
  const last = await taken(on, accepted, ({ progress }) => {
    counts.push(progress)
    if (progress?.done === 0) on.tasks = [rawTask('web', 1, 'node2'), rawTask('web', 2, 'node1')]
  })
  expect(last).toMatchObject({ state: 'converged', detail: 'node3 is drained: no task runs on it' })
  expect(counts).toContainEqual({ done: 0, total: 1 })
  expect(last.progress).toEqual({ done: 1, total: 1 })
})

/** One service whose only task is on node3. Extra tasks start on node2. */
async function lonely(): Promise<FakeSwarm> {
  const on = await made({
    nodes: three(),
    services: [rawService('web', 1)],
    tasks: [rawTask('web', 1, 'node3')],
  })
  on.onChange = () => {
    const replicas = on.services.get('id-web')?.Spec.Mode.Replicated.Replicas ?? 0
    const isDrained = on.nodes.get('id-node3')?.Spec.Availability === 'drain'
    const first = rawTask('web', 1, isDrained ? 'node1' : 'node3')
    on.tasks =
      replicas > 1 ? [first, rawTask('web', 2, 'node2')] : isDrained ? [rawTask('web', 2, 'node2')] : [first]
  }
  return on
}

test('pauses, scales up, drains and scales back down, once each', async () => {
  const on = await lonely()
  const accepted = await run(on, draining)
  expect(accepted.commands).toEqual([
    'docker node update --availability pause node3',
    'docker service scale web=2',
    'docker node update --availability drain node3',
    'docker service scale web=1',
  ])
  const last = await taken(on, accepted)
  expect(states(last)).toEqual([
    'done: Pause node3',
    'done: Scale up web by one task',
    'done: Wait until web also runs on another node',
    'done: Drain node3',
    'done: Wait until node3 is empty',
    'done: Scale web back down',
  ])
  expect(last.state).toBe('converged')
  expect(on.changes()).toEqual([
    'POST /nodes/id-node3/update',
    'POST /services/id-web/update',
    'POST /nodes/id-node3/update',
    'POST /services/id-web/update',
  ])
  expect(on.services.get('id-web')?.Spec).toEqual(rawService('web', 1).Spec)
})

test('does not scale up twice after a lost response', async () => {
  const on = await lonely()
  const accepted = await run(on, draining)
  let isLost = true
  const flaky: Pick<FakeSwarm, 'tools'> = {
    tools: {
      ...on.tools,
      engine: async (signal) => {
        const sent = on.changes().length
        if (isLost && sent === 2) {
          isLost = false
          throw new AppError('link.lost', 'The link to lab is lost.')
        }
        return on.tools.engine(signal)
      },
    },
  }
  on.intercept = ({ method, path }) => {
    // The update is applied, but the caller gets an error.
    if (method !== 'POST' || path !== '/services/id-web/update' || on.changes().length !== 2) return undefined
    const service = on.services.get('id-web')
    if (service !== undefined) service.Spec.Mode.Replicated.Replicas = 2
    on.onChange()
    return { status: 503, body: { message: 'The swarm does not have a leader.' } }
  }
  const seen: string[] = []
  const last = await taken(flaky, accepted, ({ log }, stop) => {
    seen.push(...log)
    if (log.some((line) => line.startsWith('Drain node3'))) stop()
  })
  expect(seen[1]).toMatch(/^Waiting for the cluster: The swarm has no leader/)
  expect(isLost).toBe(false)
  expect(seen).toContain('Scale up web by one task: web from 1 to 2')
  expect(last.state).toBe('stopped')
  expect(on.services.get('id-web')?.Spec.Mode.Replicated.Replicas).toBe(1)
})

test('keeps a replica count that someone else set during the drain', async () => {
  const on = await lonely()
  const accepted = await run(on, draining)
  const last = await taken(on, accepted, ({ steps }) => {
    const service = on.services.get('id-web')
    if (steps[3]?.state !== 'done' || service === undefined) return
    service.Spec.Mode.Replicated.Replicas = 5
    service.Version.Index += 1
  })
  expect(last.steps.at(-1)).toMatchObject({
    state: 'skipped',
    detail: 'Skipped web, which someone else has changed',
  })
  expect(last.state).toBe('converged')
  expect(on.services.get('id-web')?.Spec.Mode.Replicated.Replicas).toBe(5)
})

test('scales back down and skips the drain if stopped while waiting for the extra task', async () => {
  const on = await lonely()
  const accepted = await run(on, draining)
  const last = await taken(on, accepted, ({ steps }, stop) => {
    if (steps[2]?.state === 'running') stop()
  })
  expect(last).toMatchObject({ state: 'stopped', detail: 'Stopped. node3 is paused' })
  expect(states(last)).toEqual([
    'done: Pause node3',
    'done: Scale up web by one task',
    'skipped: Wait until web also runs on another node',
    'skipped: Drain node3',
    'skipped: Wait until node3 is empty',
    'done: Scale web back down',
  ])
  expect(on.services.get('id-web')?.Spec.Mode.Replicated.Replicas).toBe(1)
  expect(on.nodes.get('id-node3')?.Spec.Availability).toBe('pause')
})

test('gives up if someone else activates or removes the node', async () => {
  const on = await lonely()
  const accepted = await run(on, draining)
  const last = await taken(on, accepted, ({ steps }) => {
    const node = on.nodes.get('id-node3')
    if (steps[2]?.state === 'done' && node?.Spec.Availability === 'pause') {
      node.Spec.Availability = 'active'
      node.Version.Index += 1
    }
  })
  expect(last.state).toBe('superseded')
  expect(last.steps[3]).toMatchObject({ state: 'skipped', detail: expect.stringContaining('is active now') })
  expect(on.services.get('id-web')?.Spec.Mode.Replicated.Replicas).toBe(1)
  const gone = await run(on, { kind: 'node.drain', node: 'node2' })
  on.nodes.delete('id-node2')
  expect(await taken(on, gone)).toMatchObject({
    state: 'superseded',
    detail: expect.stringContaining('node2 is no longer in the swarm'),
  })
})
