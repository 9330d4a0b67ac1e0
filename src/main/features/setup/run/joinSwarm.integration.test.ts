import { beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { errorResponse } from '#testing/engine/fakeEngine.ts'
import { eventually } from '#testing/lab/eventually.ts'
import {
  startWithSwarm,
  caller,
  createCheckedDraft,
  waitForRun,
  joinManually,
  createSetupEnv,
  runSetup,
  findStep,
  undoSetup,
  type SetupTestEnv,
} from '#testing/setup/appFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const before = ['m1 manager', 'm2 worker']
let env: SetupTestEnv
beforeEach(async () => {
  env = await createSetupEnv(4)
})

describe('adding servers to an existing swarm', () => {
  it('tests them against existing nodes, saves their connections and restores the swarm on undo', async () => {
    const { machines } = env
    const { app, connectionId } = await startWithSwarm(env, ['m2'])
    const id = await createCheckedDraft(app, ['m3', 'm4'], 1, {}, connectionId)
    const { choices, checks } = app.setups.get(id)
    expect([choices.name, checks.map(({ facts }) => facts?.hostname)]).toEqual([
      'old',
      ['m3', 'm4', 'm1', 'm2'],
    ])
    const done = await runSetup(app, id)
    expect([done.setup.state, done.setup.connectionId]).toEqual(['done', connectionId])
    expect(findStep(done, 'Test the network').detail).toContain('12 of 12')
    expect(machines.describeSwarm('m1').nodes).toEqual([...before, 'm3 manager', 'm4 worker'])
    expect(app.links.remembered.map(([to, { hostname }]) => `${to} ${hostname}`).sort()).toEqual([
      `${connectionId} m3`,
      `${connectionId} m4`,
    ])
    expect((await undoSetup(app, id)).setup.state).toBe('undone')
    expect(machines.describeSwarm('m1')).toEqual({ nodes: before, networks: [], services: [] })
    expect(['m3', 'm4'].map((name) => machines.machine(name).state)).toEqual(['inactive', 'inactive'])
    expect(app.clusters.all()).toHaveLength(1)
  })

  it('cannot be undone while a service is pinned to an added server', async () => {
    const { app, connectionId } = await startWithSwarm(env)
    const id = await createCheckedDraft(app, ['m3'], 0, {}, connectionId)
    await runSetup(app, id)
    const pinTo = (node: string) => {
      const TaskTemplate = { Placement: { Constraints: [`node.hostname==${node}`] } }
      const spec = { Name: 'db', Labels: {}, Mode: { Replicated: { Replicas: 1 } }, TaskTemplate }
      env.machines.machine('m1').swarm?.services.set('db', { id: 'db', spec })
    }
    pinTo('m3')
    await expect(undoSetup(app, id)).rejects.toThrow('in use by db')
    expect(app.setups.get(id).state).toBe('done')
    pinTo('m1')
    expect((await undoSetup(app, id)).setup.state).toBe('undone')
  })

  it('drains a node before undo removes it, and reactivates it on a rerun after a failed undo', async () => {
    const { machines } = env
    const { app, connectionId } = await startWithSwarm(env)
    const id = await createCheckedDraft(app, ['m3'], 0, {}, connectionId)
    await runSetup(app, id)
    machines.onRequest = (request) => {
      if (/^m3 POST .swarm.leave|^m1 DELETE .nodes/.test(request))
        machines.machine(request.slice(0, 2)).fault = {
          path: /./,
          response: errorResponse(500, 'disk on fire'),
        }
    }
    expect(findStep(await undoSetup(app, id), 'm3').state).toBe('failed')
    machines.onRequest = () => {}
    expect(machines.describeSwarm('m1').nodes).toEqual(['m1 manager', 'm3 worker drain'])
    expect((await runSetup(app, id)).setup.state).toBe('done')
    expect(machines.describeSwarm('m1').nodes).toEqual(['m1 manager', 'm3 worker'])
    machines.changes.length = 0
    const nodeId = machines.machine('m3').nodeId ?? ''
    expect((await undoSetup(app, id)).setup.state).toBe('undone')
    expect(machines.changes).toEqual([
      `m1 POST /nodes/${nodeId}/update`,
      'm3 POST /swarm/leave',
      `m1 DELETE /nodes/${nodeId}`,
    ])
  })

  it('removes a node that is down on undo and explains the remaining cleanup', async () => {
    const { app, connectionId } = await startWithSwarm(env, ['m2'])
    const id = await createCheckedDraft(app, ['m3', 'm4'], 0, {}, connectionId)
    await runSetup(app, id)
    env.machines.machine('m4').dead = true
    const partial = await undoSetup(app, id)
    expect([partial.setup.state, findStep(partial, 'm4').state]).toEqual(['stopped', 'failed'])
    expect(partial.operation.error?.hint).toContain('docker swarm leave --force on m4')
    expect(env.machines.describeSwarm('m1').nodes).toEqual(before)
  })

  it('reports an existing node that is down', async () => {
    const { app, connectionId } = await startWithSwarm(env, ['m2'])
    const id = await createCheckedDraft(app, ['m3', 'm4'], 0, {}, connectionId)
    env.machines.machine('m2').dead = true
    expect(findStep(await runSetup(app, id), 'Test the network').detail).toBe(
      '3 of 4 nodes are ready (m2 is not); 6 of 6 overlay routes work; virtual IPs and the routing mesh were not tested because the kernel has no IPVS',
    )
  })

  it('is rejected on a read-only connection', async () => {
    const app = await env.start()
    const endpoint = { kind: 'local', socket: '/nothing' } as const
    const { id } = await app.clusters.add({ name: 'old', readOnly: true, endpoint })
    await expect(app.setups.create(id)).rejects.toMatchObject({ code: 'connection.readOnly' })
  })
})

// Two managers must never join at the same time, even if someone else is adding one of them.
describe('a manager that joins a swarm', () => {
  const waitingText = 'Waiting until m2 has finished joining'

  it.each([
    ['waits for a manager that someone else just added', ['m3'], 'manager' as const, [waitingText]],
    // The run has already waited for its own managers to finish joining.
    ['does not wait for workers or for managers from the same run', ['m3', 'm4'], 'worker' as const, []],
  ])('%s', async (_, names, role, expected) => {
    const { app, connectionId } = await startWithSwarm(env)
    const newNode = await joinManually(env, 'm2', role)
    newNode.updatedAt = new Date(Date.now() - 2000).toISOString()
    env.machines.onRequest = () => {
      const nodes = env.machines.machine('m3').swarm?.nodes.values() ?? []
      for (const node of nodes) if (node.machine === 'm3') node.updatedAt = new Date().toISOString()
    }
    const id = await createCheckedDraft(app, names, names.length, {}, connectionId)
    const { operation, setup } = await runSetup(app, id)
    const messages = operation.log.flatMap(({ text }) => (text.startsWith('Waiting until') ? [text] : []))
    expect([setup.state, messages]).toEqual(['done', expected])
  })

  it('does not join if the user stops the run while it waits', async () => {
    const { app, connectionId } = await startWithSwarm(env)
    const newNode = await joinManually(env, 'm2', 'manager')
    newNode.updatedAt = new Date().toISOString()
    const id = await createCheckedDraft(app, ['m3'], 1, {}, connectionId)
    const operation = await app.setups.session(id).runner.run([], caller)
    await eventually(() =>
      expect(findStep({ operation: app.operations.get(operation.id) }, 'Join m3').detail).toBe(waitingText),
    )
    app.operations.detach(operation.id)
    const stopped = await waitForRun(app, operation, id)
    expect([stopped.operation.state, stopped.setup.state]).toEqual(['stopped', 'stopped'])
    expect(env.machines.describeSwarm('m1').nodes).toEqual(['m1 manager', 'm2 manager'])
  })
})
