// What spreading services anew is said to do, and does.
import { beforeAll, expect, test } from 'vitest'
import type { Service } from '../../../shared/model/service.ts'
import type { Task } from '../../../shared/model/task.ts'
import { loadsOf } from '../../../shared/swarm/placement.ts'
import type { SpecFacts } from '../services/specFacts.ts'
import { made, run, states, taken, three } from '../../../testing/nodes/nodeActionFixture.ts'
import { rebalancePreview } from './rebalancePreview.ts'
import { asking, byId, factsOf, nodeOf, serviceOf, taskOf } from '../../../testing/services/sceneFixture.ts'
import { rawService, rawTask } from '../../../testing/engine/swarmObjects.ts'
import { startFastClock } from '../../../testing/fastClock.ts'

beforeAll(startFastClock)

const nodes = [nodeOf('node1'), nodeOf('node2')]
function ask(
  services: readonly Service[],
  tasks: readonly Task[],
  facts: Readonly<Record<string, SpecFacts>> = {},
  asked = services.length,
) {
  return rebalancePreview(
    {
      kind: 'cluster.rebalance',
      services: Array.from({ length: asked }, (_, index) => services[index]?.name ?? 'x'),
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
const said = (...args: Parameters<typeof ask>) =>
  ask(...args).consequences.map(({ text, detail }) => `${text} ${detail}`.trim())
const piled = (name: string, count: number) =>
  Array.from({ length: count }, (_, index) => taskOf(`${name}.${index + 1}`, 'node1'))

test('says for one service where its tasks are, at what pace they restart, and how many move', () => {
  const preview = ask([serviceOf('web')], piled('web', 4))
  expect(preview).toMatchObject({
    title: 'Rebalance web?',
    confirm: 'Rebalance web',
    commands: ['docker service update --force web'],
    note: null,
    typedName: null,
  })
  expect(said([serviceOf('web')], piled('web', 4))).toEqual([
    '4 tasks of web restart, one at a time; about 40 s. Now 4 on node1 and none on node2; about 2 of them move.',
  ])
})

test('warns of a gap and of data that stays', () => {
  const mounts = [
    { Type: 'volume', Source: 'pg', Target: '/d' },
    { Type: 'bind', Source: '/srv/wal', Target: '/w' },
  ]
  const risky = factsOf(
    { ContainerSpec: { Image: 'x', Mounts: mounts } },
    { UpdateConfig: { Parallelism: 0 } },
  )
  expect(said([serviceOf('db')], piled('db', 2), { db: risky })).toEqual([
    expect.stringMatching(/^2 tasks of db restart, all at once/),
    'db serves nothing in between. All of its old tasks stop before the first new one runs.',
    'Local volumes of db stay where they are. A task that moves finds an empty pg.',
    'Data of db in host paths stays where it is. Every node that it may run on must have /srv/wal.',
  ])
})

test('leaves out what a restart does not spread, and says so', () => {
  const services = [
    serviceOf('agent', { mode: { kind: 'global' } }),
    serviceOf('busy', { health: 'updating' }),
    serviceOf('zoned', { spreadOver: ['node.labels.zone'] }),
    serviceOf('none'),
    serviceOf('even'),
  ]
  const even = [taskOf('even.1', 'node1'), taskOf('even.2', 'node2')]
  expect(said(services, even)).toEqual([
    'agent is left out. It is global: one task runs on every node that fits.',
    'busy is left out. Its update is under way.',
    'zoned is left out. It is spread over node.labels.zone first, not over nodes.',
    'none runs no task.',
    '2 tasks of even restart, one at a time; about 20 s. Already balanced: 1 on node1 and 1 on node2.',
  ])
  expect(ask(services, even).note).toBe('Can be stopped between two services.')
})

test('a node that cannot take it does not count', () => {
  const arm = asking({ Placement: { Platforms: [{ Architecture: 'arm64', OS: 'linux' }] } })
  expect(said([serviceOf('web', arm)], piled('web', 2))[0]).toMatch(/Already balanced: 2 on node1\.$/)
})

test('counts those that are gone, and does not list a hundred', () => {
  const many = Array.from({ length: 14 }, (_, index) => serviceOf(`s${index}`))
  const tasks = many.flatMap(({ name }) => piled(name, 3))
  const texts = ask(many, tasks, {}, 16).consequences.map(({ text }) => text)
  expect(texts).toHaveLength(12)
  expect(texts.slice(-2)).toEqual(['4 more services restart.', '2 services are gone meanwhile.'])
})

/** Services a and b, with one task each on node1. */
const oneOfEach = () =>
  made({
    nodes: three(),
    services: [rawService('a', 1), rawService('b', 1)],
    tasks: [rawTask('a', 1, 'node1'), rawTask('b', 1, 'node1')],
  })

test('spreading anew restarts one after the other, and stops between two', async () => {
  const on = await oneOfEach()
  const accepted = await run(on, { kind: 'cluster.rebalance', services: ['a', 'id-b', 'a'] })
  expect(accepted.commands).toEqual(['docker service update --force a', 'docker service update --force b'])
  const last = await taken(on, accepted, ({ steps }, stop) => {
    if (steps[0]?.state === 'done') stop()
  })
  expect(last).toMatchObject({ state: 'stopped', detail: 'Stopped. 1 of 2 services restarted' })
  expect(states(last)).toEqual(['done: Restart a', 'skipped: Restart b'])
  expect(on.services.get('id-a')?.Spec.TaskTemplate).toEqual({
    ContainerSpec: { Image: 'web:1' },
    Future: [1],
    ForceUpdate: 1,
  })
  expect(on.services.get('id-b')?.Spec.TaskTemplate.ForceUpdate).toBeUndefined()
  await expect(run(on, { kind: 'cluster.rebalance', services: ['gone'] })).rejects.toMatchObject({
    code: 'engine.notFound',
  })
})

test('spreading anew leaves alone what was paused while others restarted', async () => {
  const on = await oneOfEach()
  const accepted = await run(on, { kind: 'cluster.rebalance', services: ['a', 'b'] })
  const last = await taken(on, accepted, ({ steps }) => {
    const b = on.services.get('id-b')
    if (steps[0]?.state === 'done' && b !== undefined) Object.assign(b, { UpdateStatus: { State: 'paused' } })
  })
  expect(last).toMatchObject({ state: 'converged', detail: '1 service restarted' })
  expect(last.steps[1]).toMatchObject({ state: 'skipped', detail: 'Its update is paused.' })
  expect(on.changes()).toEqual(['POST /services/id-a/update'])
})
