import { beforeAll, expect, test } from 'vitest'
import { AppError } from '#shared/errors.ts'
import {
  startFakeSwarm,
  run,
  stepStates,
  runSteps,
  leaderAndTwoWorkers,
} from '#testing/nodes/nodeActionFixture.ts'
import type { FakeSwarm } from '#testing/engine/fakeSwarm.ts'
import { rawService, rawTask } from '#testing/engine/swarmObjects.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const drainAction = { kind: 'node.drain', node: 'node3', scaleUpFirst: true } as const

test('drains immediately and reports progress until the node is empty', async () => {
  const swarm = await startFakeSwarm({
    nodes: leaderAndTwoWorkers(),
    services: [rawService('web', 2)],
    tasks: [rawTask('web', 1, 'node3'), rawTask('web', 2, 'node1')],
  })
  const accepted = await run(swarm, { kind: 'node.drain', node: 'node3', from: 'active' })
  expect(swarm.nodes.get('id-node3')?.Spec.Availability).toBe('drain')
  expect(accepted).toMatchObject({
    commands: ['docker node update --availability drain node3'],
    undo: { kind: 'node.availability', node: 'id-node3', availability: 'active' },
  })
  const counts: unknown[] = []
  const last = await runSteps(swarm, accepted, ({ progress }) => {
    counts.push(progress)
    if (progress?.done === 0) swarm.tasks = [rawTask('web', 1, 'node2'), rawTask('web', 2, 'node1')]
  })
  expect(last).toMatchObject({ state: 'converged', detail: 'node3 is drained: no tasks are running on it' })
  expect(counts).toContainEqual({ done: 0, total: 1 })
  expect(last.progress).toEqual({ done: 1, total: 1 })
})

/** One service whose only task is on node3. Extra tasks start on node2. */
async function singleTaskSwarm(): Promise<FakeSwarm> {
  const swarm = await startFakeSwarm({
    nodes: leaderAndTwoWorkers(),
    services: [rawService('web', 1)],
    tasks: [rawTask('web', 1, 'node3')],
  })
  swarm.onChange = () => {
    const replicas = swarm.services.get('id-web')?.Spec.Mode.Replicated.Replicas ?? 0
    const isDrained = swarm.nodes.get('id-node3')?.Spec.Availability === 'drain'
    const first = rawTask('web', 1, isDrained ? 'node1' : 'node3')
    swarm.tasks =
      replicas > 1 ? [first, rawTask('web', 2, 'node2')] : isDrained ? [rawTask('web', 2, 'node2')] : [first]
  }
  return swarm
}

test('pauses, scales up, drains and scales back down, once each', async () => {
  const swarm = await singleTaskSwarm()
  const accepted = await run(swarm, drainAction)
  expect(accepted.commands).toEqual([
    'docker node update --availability pause node3',
    'docker service scale web=2',
    'docker node update --availability drain node3',
    'docker service scale web=1',
  ])
  const last = await runSteps(swarm, accepted)
  expect(stepStates(last)).toEqual([
    'done: Pause node3',
    'done: Scale up web by one task',
    'done: Wait until web also runs on another node',
    'done: Drain node3',
    'done: Wait for tasks to leave node3',
    'done: Scale web back down',
  ])
  expect(last.state).toBe('converged')
  expect(swarm.changes()).toEqual([
    'POST /nodes/id-node3/update',
    'POST /services/id-web/update',
    'POST /nodes/id-node3/update',
    'POST /services/id-web/update',
  ])
  expect(swarm.services.get('id-web')?.Spec).toEqual(rawService('web', 1).Spec)
})

test('does not scale up twice after a lost response', async () => {
  const swarm = await singleTaskSwarm()
  const accepted = await run(swarm, drainAction)
  let isLost = true
  const flaky: Pick<FakeSwarm, 'tools'> = {
    tools: {
      ...swarm.tools,
      engine: async (signal) => {
        const sent = swarm.changes().length
        if (isLost && sent === 2) {
          isLost = false
          throw new AppError('link.lost', 'The connection to lab was lost.')
        }
        return swarm.tools.engine(signal)
      },
    },
  }
  swarm.intercept = ({ method, path }) => {
    // The update is applied, but the caller gets an error.
    if (method !== 'POST' || path !== '/services/id-web/update' || swarm.changes().length !== 2)
      return undefined
    const service = swarm.services.get('id-web')
    if (service !== undefined) service.Spec.Mode.Replicated.Replicas = 2
    swarm.onChange()
    return { status: 503, body: { message: 'The swarm does not have a leader.' } }
  }
  const logLines: string[] = []
  const last = await runSteps(flaky, accepted, ({ log }, stop) => {
    logLines.push(...log)
    if (log.some((line) => line.startsWith('Drain node3'))) stop()
  })
  expect(logLines[1]).toMatch(/^Waiting for the cluster: The swarm has no leader/)
  expect(isLost).toBe(false)
  expect(logLines).toContain('Scale up web by one task: web from 1 to 2')
  expect(last.state).toBe('stopped')
  expect(swarm.services.get('id-web')?.Spec.Mode.Replicated.Replicas).toBe(1)
})

test('keeps a replica count that someone else set during the drain', async () => {
  const swarm = await singleTaskSwarm()
  const accepted = await run(swarm, drainAction)
  const last = await runSteps(swarm, accepted, ({ steps }) => {
    const service = swarm.services.get('id-web')
    if (steps[3]?.state !== 'done' || service === undefined) return
    service.Spec.Mode.Replicated.Replicas = 5
    service.Version.Index += 1
  })
  expect(last.steps.at(-1)).toMatchObject({
    state: 'skipped',
    detail: 'Skipped web (changed by someone else)',
  })
  expect(last.state).toBe('converged')
  expect(swarm.services.get('id-web')?.Spec.Mode.Replicated.Replicas).toBe(5)
})

test('scales back down and skips the drain if stopped while waiting for the extra task', async () => {
  const swarm = await singleTaskSwarm()
  const accepted = await run(swarm, drainAction)
  const last = await runSteps(swarm, accepted, ({ steps }, stop) => {
    if (steps[2]?.state === 'running') stop()
  })
  expect(last).toMatchObject({ state: 'stopped', detail: 'Stopped. node3 is paused' })
  expect(stepStates(last)).toEqual([
    'done: Pause node3',
    'done: Scale up web by one task',
    'skipped: Wait until web also runs on another node',
    'skipped: Drain node3',
    'skipped: Wait for tasks to leave node3',
    'done: Scale web back down',
  ])
  expect(swarm.services.get('id-web')?.Spec.Mode.Replicated.Replicas).toBe(1)
  expect(swarm.nodes.get('id-node3')?.Spec.Availability).toBe('pause')
})

test('gives up if someone else activates or removes the node', async () => {
  const swarm = await singleTaskSwarm()
  const accepted = await run(swarm, drainAction)
  const last = await runSteps(swarm, accepted, ({ steps }) => {
    const node = swarm.nodes.get('id-node3')
    if (steps[2]?.state === 'done' && node?.Spec.Availability === 'pause') {
      node.Spec.Availability = 'active'
      node.Version.Index += 1
    }
  })
  expect(last.state).toBe('superseded')
  expect(last.steps[3]).toMatchObject({ state: 'skipped', detail: expect.stringContaining('is now active') })
  expect(swarm.services.get('id-web')?.Spec.Mode.Replicated.Replicas).toBe(1)
  const gone = await run(swarm, { kind: 'node.drain', node: 'node2' })
  swarm.nodes.delete('id-node2')
  expect(await runSteps(swarm, gone)).toMatchObject({
    state: 'superseded',
    detail: expect.stringContaining('node2 is no longer in the swarm'),
  })
})
