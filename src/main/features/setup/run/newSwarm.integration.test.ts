import { beforeEach, describe, expect, it } from 'vitest'
import { errorResponse } from '#testing/engine/fakeEngine.ts'
import { machineEndpoint } from '#shared/model/setup/setup.ts'
import type { FakeMachines } from '#testing/engine/fakeMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import {
  caller,
  createCheckedDraft,
  waitForRun,
  createSetupEnv,
  runSetup,
  findStep,
  undoSetup,
  type FakeSetupApp,
  type SetupTestEnv,
} from '#testing/setup/appFixture.ts'

const names = ['m1', 'm2', 'm3', 'm4']
const allNodes = ['m1 manager', 'm2 manager', 'm3 manager', 'm4 worker']
let env: SetupTestEnv
let machines: FakeMachines
let app: FakeSetupApp
beforeEach(async () => {
  env = await createSetupEnv(4)
  ;({ machines } = env)
  app = await env.start()
})

describe('a new swarm', () => {
  it('includes all servers, is saved with its node connections and can be fully undone', async () => {
    const id = await createCheckedDraft(app, names, 3)
    const { setup, operation } = await runSetup(app, id)
    expect(operation.error).toBeNull()
    expect(operation.steps[1]?.facts?.machineId).toBe(setup.choices.machines[0]?.id)
    expect(operation.steps.at(-1)?.facts).toEqual({ machineId: null, isNetworkTest: true })
    expect(operation.steps.map(({ title, state }) => `${title}: ${state}`)).toEqual([
      'Check all servers: done',
      'Create the swarm on m1: done',
      'Join m2 as a manager: done',
      'Join m3 as a manager: done',
      'Join m4 as a worker: done',
      'Test the network between all nodes: done',
    ])
    expect([operation.state, setup.state]).toEqual(['converged', 'done'])
    expect(machines.describeSwarm('m1').nodes).toEqual(allNodes)
    expect(app.clusters.all().map(({ name }) => name)).toEqual(['prod'])
    expect(app.links.remembered.map(([to, { hostname }]) => `${to} ${hostname}`).sort()).toEqual(
      names.map((name) => `${setup.connectionId} ${name}`),
    )
    // Undo the setup by running the operation's undo action, as the operations list does.
    const undo = operation.undo ?? expect.fail()
    const undoOperation = await app.operations.run(setup.connectionId ?? '', undo, caller)
    const after = await waitForRun(app, undoOperation, id)
    expect([after.setup.operationId, after.setup.state]).toEqual([undoOperation.id, 'undone'])
    expect(names.map((name) => machines.machine(name).state)).toEqual(names.map(() => 'inactive'))
    await expect.poll(() => app.clusters.all()).toEqual([])
    expect((await runSetup(app, id)).setup.state).toBe('done')
    await undoSetup(app, id)
    await expect.poll(() => app.clusters.all()).toEqual([])
  })

  it('renames an existing connection to its first server, and restores the name on undo', async () => {
    const id = await createCheckedDraft(app, names, 1)
    const { shared, machines: chosen } = app.setups.get(id).choices
    const endpoint = machineEndpoint(chosen[0] ?? expect.fail(), shared)
    const saved = await app.clusters.add({ name: 'first', readOnly: false, endpoint })
    expect((await runSetup(app, id)).setup).toMatchObject({ connectionId: saved.id, state: 'done' })
    expect(app.clusters.all().map(({ name }) => name)).toEqual(['prod'])
    await undoSetup(app, id)
    await expect.poll(() => app.clusters.all().map(({ name }) => name)).toEqual(['first'])
  })

  it('is saved again if its connection was removed between runs', async () => {
    machines.machine('m2').fault = {
      path: /^POST \/swarm\/join/,
      response: errorResponse(500, 'disk on fire'),
    }
    const id = await createCheckedDraft(app, names, 3)
    await app.clusters.remove((await runSetup(app, id)).setup.connectionId ?? '')
    expect((await runSetup(app, id)).setup.state).toBe('done')
    expect(app.clusters.all().map(({ name }) => name)).toEqual(['prod'])
  })

  it('is recreated after a power loss during init, unless it is in use', async () => {
    machines.machine('m1').fault = {
      path: /^POST \/swarm\/init/,
      response: errorResponse(500, 'the power is gone'),
    }
    const id = await createCheckedDraft(app, names, 3)
    expect(findStep(await runSetup(app, id), 'Create the swarm').state).toBe('failed')
    // Simulate a swarm without the setup's labels. Docker applies labels shortly after it creates a swarm, so
    // a power loss can leave the swarm unlabeled.
    machines.makeForeign('m1')
    const { swarm } = machines.machine('m1')
    swarm?.services.set('shop', { id: 'shop', spec: { Name: 'shop', TaskTemplate: {} } })
    expect((await runSetup(app, id)).operation.error?.code).toBe('swarm.already')
    swarm?.services.clear()
    expect((await runSetup(app, id)).setup.state).toBe('done')
    expect(machines.describeSwarm('m1').nodes).toEqual(allNodes)
  })

  it('keeps its network settings if they are edited before the run resumes', async () => {
    machines.machine('m2').fault = {
      path: /^POST \/swarm\/join/,
      response: errorResponse(500, 'disk on fire'),
    }
    const id = await createCheckedDraft(app, names, 3)
    await runSetup(app, id)
    const { options } = app.setups.get(id).choices
    await app.setups.change(id, { options: { ...options, dataPathPort: 4790, subnetSize: 26 } })
    await eventually(() => expect(app.setups.get(id).notReady).toBeNull())
    const commands = app.setups.get(id).steps.flatMap((step) => step.commands)
    expect(commands[1]).toBe('docker swarm init --advertise-addr 10.0.0.1')
  })

  it('stays finished if its undo is refused for a secret', async () => {
    await app.close()
    app = await env.start({ connected: 'm1' })
    const id = await createCheckedDraft(app, names, 3)
    await runSetup(app, id)
    const secrets = machines.machine('m1').swarm?.secrets ?? []
    secrets.push('api_key')
    await expect(undoSetup(app, id)).rejects.toThrow('1 secret (api_key)')
    expect([app.setups.get(id).state, machines.describeSwarm('m1').nodes]).toEqual(['done', allNodes])
    secrets.pop()
    expect((await undoSetup(app, id)).setup.state).toBe('undone')
  })

  it('cannot be undone while it runs services that the setup did not create', async () => {
    const id = await createCheckedDraft(app, names, 3)
    await runSetup(app, id)
    const services = machines.machine('m1').swarm?.services
    services?.set('shop', { id: 'shop', spec: { Name: 'shop', TaskTemplate: {} } })
    const refused = await undoSetup(app, id)
    expect(refused.operation.error).toMatchObject({
      code: 'engine.conflict',
      message: expect.stringContaining('1 service (shop)'),
    })
    expect(machines.describeSwarm('m1').nodes).toEqual(allNodes)
    services?.clear()
    expect((await undoSetup(app, id)).setup.state).toBe('undone')
  })
})
