import { beforeAll, expect, test } from 'vitest'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { loadsOf } from '#shared/swarm/placement.ts'
import type { SpecSummary } from '../../services/specSummary.ts'
import {
  startFakeSwarm,
  run,
  stepStates,
  runSteps,
  leaderAndTwoWorkers,
} from '#testing/nodes/nodeActionFixture.ts'
import { rebalancePreview } from './rebalancePreview.ts'
import { requirementsOf, byId, factsOf, nodeOf, serviceOf, taskOf } from '#testing/services/swarmFixtures.ts'
import { rawService, rawTask } from '#testing/engine/swarmObjects.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const nodes = [nodeOf('node1'), nodeOf('node2')]
function getPreview(
  services: readonly Service[],
  tasks: readonly Task[],
  facts: Readonly<Record<string, SpecSummary>> = {},
  requestedCount = services.length,
) {
  return rebalancePreview(
    {
      kind: 'cluster.rebalance',
      services: Array.from({ length: requestedCount }, (_, index) => services[index]?.name ?? 'x'),
    },
    {
      services,
      nodes,
      tasks: Map.groupBy(tasks, ({ serviceId }) => serviceId),
      loads: loadsOf(tasks, byId(services)),
      facts: new Map(services.map(({ id, name }) => [id, facts[name] ?? factsOf()])),
    },
  )
}
const previewLines = (...args: Parameters<typeof getPreview>) =>
  getPreview(...args).consequences.map(({ text, detail }) => `${text} ${detail}`.trim())
const tasksOnNode1 = (name: string, count: number) =>
  Array.from({ length: count }, (_, index) => taskOf(`${name}.${index + 1}`, 'node1'))

test('shows the current distribution, the restart pace and how many tasks move', () => {
  const preview = getPreview([serviceOf('web')], tasksOnNode1('web', 4))
  expect(preview).toMatchObject({
    title: 'Rebalance web?',
    confirm: 'Rebalance web',
    commands: ['docker service update --force web'],
  })
  expect(previewLines([serviceOf('web')], tasksOnNode1('web', 4))).toEqual([
    '4 tasks of web will restart, one at a time; about 40 s. Current tasks: 4 on node1 and none on node2. About 2 tasks will move.',
  ])
})

test('warns about downtime and data that stays behind', () => {
  const mounts = [
    { Type: 'volume', Source: 'pg', Target: '/d' },
    { Type: 'bind', Source: '/srv/wal', Target: '/w' },
  ]
  const risky = factsOf(
    { ContainerSpec: { Image: 'x', Mounts: mounts } },
    { UpdateConfig: { Parallelism: 0 } },
  )
  expect(previewLines([serviceOf('db', { data: risky })], tasksOnNode1('db', 2), { db: risky })).toEqual([
    expect.stringMatching(/^2 tasks of db will restart, all at once/),
    'db will be unavailable during the restart. Its old tasks will stop before a new task is running.',
    'Local volumes used by db will not move. Tasks that move to another node will start with no data in pg.',
  ])
})

test('skips services that a restart would not rebalance, and explains why', () => {
  const services = [
    serviceOf('agent', { mode: { kind: 'global' } }),
    serviceOf('busy', { health: 'updating' }),
    serviceOf('zoned', { spreadOver: ['node.labels.zone'] }),
    serviceOf('none'),
    serviceOf('even'),
  ]
  const even = [taskOf('even.1', 'node1'), taskOf('even.2', 'node2')]
  expect(previewLines(services, even)).toEqual([
    'agent will be skipped. Global services already run one task on every eligible node.',
    'busy will be skipped. The service is being updated.',
    'zoned will be skipped. The service’s placement preference spreads tasks by node.labels.zone instead of by node.',
    'none has no running tasks.',
    '2 tasks of even will restart, one at a time; about 20 s. Already balanced: 1 on node1 and 1 on node2.',
  ])
  expect(getPreview(services, even).note).toBe('You can stop the rebalance after any service.')
})

test('ignores nodes that cannot run the service', () => {
  const arm = requirementsOf({ Placement: { Platforms: [{ Architecture: 'arm64', OS: 'linux' }] } })
  expect(previewLines([serviceOf('web', arm)], tasksOnNode1('web', 2))[0]).toMatch(
    /Already balanced: 2 on node1\.$/,
  )
})

test('counts removed services and lists all others', () => {
  const many = Array.from({ length: 14 }, (_, index) => serviceOf(`s${index}`))
  const tasks = many.flatMap(({ name }) => tasksOnNode1(name, 3))
  const texts = getPreview(many, tasks, {}, 16).consequences.map(({ text }) => text)
  expect(texts).toHaveLength(15)
  expect(texts.slice(-1)).toEqual(['2 services no longer exist.'])
})

/** Services a and b, with one task each on node1. */
const twoServiceSwarm = () =>
  startFakeSwarm({
    nodes: leaderAndTwoWorkers(),
    services: [rawService('a', 1), rawService('b', 1)],
    tasks: [rawTask('a', 1, 'node1'), rawTask('b', 1, 'node1')],
  })

test('restarts services one at a time and can stop between them', async () => {
  const swarm = await twoServiceSwarm()
  const accepted = await run(swarm, { kind: 'cluster.rebalance', services: ['a', 'id-b', 'a'] })
  expect(accepted.commands).toEqual(['docker service update --force a', 'docker service update --force b'])
  const last = await runSteps(swarm, accepted, ({ steps }, stop) => {
    if (steps[0]?.state === 'done') stop()
  })
  expect(last).toMatchObject({ state: 'stopped', detail: 'Stopped. 1 of 2 services restarted' })
  expect(stepStates(last)).toEqual(['done: Restart a', 'skipped: Restart b'])
  expect(swarm.services.get('id-a')?.Spec.TaskTemplate).toEqual({
    ContainerSpec: { Image: 'web:1' },
    Future: [1],
    ForceUpdate: 1,
  })
  expect(swarm.services.get('id-b')?.Spec.TaskTemplate.ForceUpdate).toBeUndefined()
  await expect(run(swarm, { kind: 'cluster.rebalance', services: ['gone'] })).rejects.toMatchObject({
    code: 'engine.notFound',
  })
})

test('skips a service whose update was paused while others restarted', async () => {
  const swarm = await twoServiceSwarm()
  const accepted = await run(swarm, { kind: 'cluster.rebalance', services: ['a', 'b'] })
  const last = await runSteps(swarm, accepted, ({ steps }) => {
    const b = swarm.services.get('id-b')
    if (steps[0]?.state === 'done' && b !== undefined) Object.assign(b, { UpdateStatus: { State: 'paused' } })
  })
  expect(last).toMatchObject({ state: 'converged', detail: '1 service restarted' })
  expect(last.steps[1]).toMatchObject({ state: 'skipped', detail: 'The service’s update is paused.' })
  expect(swarm.changes()).toEqual(['POST /services/id-a/update'])
})
