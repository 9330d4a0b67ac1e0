// A service that loses its temporary constraint starts on node3, which lacks its data.
import { beforeEach, describe, expect, it } from 'vitest'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { DockerApiError } from '../../../demo/dockerApiError.ts'
import { folder, MemorySwarm, volume } from '#testing/engine/memorySwarm.ts'
import { runSteps, runToEnd, type Step } from '#core/actions/steps.ts'
import { ServiceWrites } from '../operations/serviceWrites.ts'
import { createPreflightContext, runPreflight } from '../preflight/index.ts'
import { updateServiceSpec } from '../services/index.ts'
import { withContainer } from '../apps/index.ts'
import { restartServicesStep, stopServiceStep } from './stopServices.ts'
import { addPin, checkPin, withConstraints } from './temporaryConstraints.ts'

let swarm: MemorySwarm
beforeEach(() => void (swarm = new MemorySwarm()))

const db = { id: 'id-db', name: 'db', replicas: 1 }
const MARKER = 'node.labels.swarmdeck.previous-task!=none'
const PIN = [MARKER, 'node.id==id-node1']
const addDb = (mounts: object[] = [volume('data')]) => swarm.add('db', { mounts })
const getPins = () => swarm.context().tools.replicaJournal.pins ?? expect.unreachable()

/** Stops `db`, calls `whileStopped`, and restarts `db`. Returns the error message, if any. */
function stopAndRestart(whileStopped: () => unknown = () => {}): Promise<string | null> {
  const { tools, signal } = swarm.context()
  const work: Step = {
    title: 'Work',
    async *run() {
      yield { detail: '' }
      whileStopped()
      return { state: 'done', detail: '' }
    },
  }
  const steps = [
    stopServiceStep(db, tools.replicaJournal),
    work,
    restartServicesStep([db], tools.replicaJournal),
  ]
  const running = runToEnd(runSteps(steps, { done: () => '', describeState: () => '' }, swarm.steps, signal))
  return swarm.settle(running.then(() => null, String))
}

describe('a stopped service', () => {
  it.each([volume('data'), folder('/srv/app')])('restarts on the node with its $Type', async (mount) => {
    addDb([mount])
    expect(await stopAndRestart()).toBeNull()
    expect([swarm.locate('db'), constraintsOf(swarm.spec('db')), swarm.replicaJournal.size]).toEqual([
      'node1',
      [],
      0,
    ])
  })

  it.each<[string, () => unknown, string]>([
    ['its node is down', () => (swarm.node1.raw.Status.State = 'down'), 'node1 is down'],
    [
      'its task never starts',
      () =>
        swarm.on('start db on node1', () =>
          swarm.tasks.forEach(({ Status }) => (Status.State = 'preparing')),
        ),
      'have not started',
    ],
    ['its task fails', () => (swarm.canStart = () => false), 'failed to restart'],
  ])('keeps its constraint if %s', async (_, whileStopped, message) => {
    addDb()
    expect(await stopAndRestart(whileStopped)).toContain(message)
    expect([swarm.locate('db'), constraintsOf(swarm.spec('db'))]).toEqual([null, PIN])
  })

  it('keeps its own constraints, and cannot be rolled back to 0 replicas', async () => {
    swarm.add('db', { mounts: [volume('data')], constraints: ['node.hostname==node1'] })
    await stopAndRestart()
    expect(swarm.services.get('id-db')).toMatchObject({
      Spec: { TaskTemplate: { Placement: { Constraints: ['node.hostname==node1'] } } },
      PreviousSpec: swarm.spec('db'),
    })
  })

  it('stays in the journal if it cannot be started', async () => {
    addDb()
    const refuseUpdates = () =>
      (swarm.onRequest = ({ method }) => {
        if (method === 'POST') throw new DockerApiError(403, 'denied')
      })
    expect(await stopAndRestart(refuseUpdates)).toContain('denied')
    expect([swarm.replicaJournal.get('db'), constraintsOf(swarm.spec('db'))]).toEqual([1, PIN])
  })

  it('fails the operation if it starts on another node', async () => {
    addDb()
    expect(await stopAndRestart(() => swarm.update('db', (spec) => withConstraints(spec, [])))).toContain(
      'node3',
    )
  })

  it('keeps a replica count that someone has set', async () => {
    addDb()
    await stopAndRestart(() => [swarm.scale('db', 2), swarm.pins.clear()])
    expect(swarm.spec('db').Mode).toEqual({ Replicated: { Replicas: 2 } })
  })

  it('does not count as stopped if it is removed instead', async () => {
    addDb()
    swarm.on('stop db', () => swarm.services.clear())
    expect(await stopAndRestart(expect.unreachable)).toContain('could not be scaled to 0')
  })
})

it.each([
  [['id-node1'], PIN],
  [
    ['id-node1', 'id-node2'],
    [MARKER, 'node.id!=id-node3'],
  ],
])('the pin for the nodes %j is %j', (nodeIds, constraints) => {
  expect(constraintsOf(addPin(addDb(), nodeIds, swarm.state().nodes, getPins()))).toEqual(constraints)
})

it.each<[string, string, { update?: string; task?: string; replicas?: number }]>([
  ['a running task', 'running', {}],
  ['an update in progress', 'waiting', { update: 'updating' }],
  ['a rollback in progress', 'waiting', { update: 'rollback_started' }],
  ['a paused update', 'blocked', { update: 'paused' }],
  ['a task that is being prepared', 'waiting', { task: 'preparing' }],
  ['a task that is starting', 'starting', { task: 'starting' }],
  ['a task on only one of its two nodes', 'waiting', { replicas: 2 }],
])('a pinned service with %s is %s', async (_, expected, { update, task = 'running', replicas = 1 }) => {
  Object.assign(swarm.add('db', { replicas }), { UpdateStatus: { State: update } })
  for (const { Status } of swarm.tasks) Status.State = task
  const pin = { ...db, nodes: ['id-node1', 'id-node2'], constraints: [] }
  const { signal } = swarm.context()
  expect(await checkPin(swarm.engine, pin, swarm.state().nodes, signal)).toMatchObject({ state: expected })
})

it.each([
  [1, 'waiting'],
  [3, 'blocked'],
])('a pinned service with %i failed tasks and a pending task is %s', async (count, state) => {
  Object.assign(addDb(), { UpdatedAt: new Date().toISOString() })
  const [task = expect.unreachable()] = swarm.tasks
  const failed = { ...task, DesiredState: 'shutdown', Status: { ...task.Status, State: 'failed' } }
  swarm.tasks = [
    ...Array.from({ length: count }, () => failed),
    { ...task, Status: { ...task.Status, State: 'pending' } },
  ]
  const pin = { ...db, nodes: ['id-node1'], constraints: [] }
  expect(await checkPin(swarm.engine, pin, swarm.state().nodes, swarm.context().signal)).toMatchObject({
    state,
  })
})

it('keeps a service on its node during any update, and during the rollback of that update', async () => {
  addDb()
  const context = swarm.context()
  const writes = new ServiceWrites(getPins(), context.tools, async (proposal) =>
    runPreflight(proposal, await createPreflightContext(context)),
  )
  const apply = () => withContainer(swarm.spec('db'), { Env: ['A=1'] })
  await updateServiceSpec(writes.guard(swarm.engine), 'db', { apply }, context.signal)
  expect(swarm.events).toEqual(['stop db', 'start db on node1'])
  expect(swarm.services.get('id-db')?.PreviousSpec?.TaskTemplate.Placement?.Constraints).toContain(PIN[1])
})
