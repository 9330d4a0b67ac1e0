// Servers that fail, go down or join another swarm during a run.
import { beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { errorResponse } from '#testing/engine/fakeEngine.ts'
import type { FakeMachines } from '#testing/engine/fakeMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import {
  createCheckedDraft,
  createSetupEnv,
  runSetup,
  findStep,
  undoSetup,
  type RunResult,
  type FakeSetupApp,
} from '#testing/setup/appFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const names = ['m1', 'm2', 'm3', 'm4']
const allNodes = ['m1 manager', 'm2 manager', 'm3 manager', 'm4 worker']
let machines: FakeMachines
let app: FakeSetupApp
let id: string
beforeEach(async () => {
  const env = await createSetupEnv(4)
  ;({ machines } = env)
  app = await env.start()
  id = await createCheckedDraft(app, names, 3)
})

const failNextJoin = (name: string, message = 'disk on fire'): void => {
  machines.machine(name).fault = { path: /^POST \/swarm\/join/, response: errorResponse(500, message) }
}
const run = (skipped?: readonly string[]): Promise<RunResult> => runSetup(app, id, skipped)
/** Runs the setup and takes the server down at the first request that matches `when`. */
async function runLosing(name: string, when: (request: string) => boolean): Promise<RunResult> {
  machines.onRequest = (request) => {
    if (when(request)) machines.machine(name).dead = true
  }
  const ended = await run()
  machines.onRequest = () => {}
  expect([ended.operation.state, ended.setup.state]).toEqual(['failed', 'stopped'])
  return ended
}
const isJoinRequest = (name: string) => (request: string) => request === `${name} POST /swarm/join`
const isNode = (name: string) => () => machines.machine(name).nodeId !== null

describe('a server that fails to join', () => {
  it('does not block independent steps, and joins on the next run', async () => {
    const message =
      'rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster'
    failNextJoin('m3', message)
    const stopped = await run()
    expect([stopped.operation.error?.code, stopped.setup.state]).toEqual(['swarm.tokenRefused', 'stopped'])
    const states = ['Join m3', 'Join m4', 'Test the network'].map((title) => findStep(stopped, title).state)
    expect(states).toEqual(['failed', 'done', 'skipped'])
    expect((await run()).setup.state).toBe('done')
    expect(machines.describeSwarm('m1').nodes).toEqual(allNodes)
  })

  it('can be skipped, which removes it from the setup', async () => {
    failNextJoin('m4')
    await run()
    const { setup } = await run(['m4'])
    expect([setup.state, setup.choices.machines.map((machine) => machine.id)]).toEqual([
      'done',
      ['m1', 'm2', 'm3'],
    ])
    expect([machines.machine('m4').state, machines.describeSwarm('m1').nodes]).toEqual([
      'inactive',
      allNodes.slice(0, 3),
    ])
  })

  it('joins only once if just the response was lost', async () => {
    machines.machine('m4').fault = {
      path: /^POST \/swarm\/join/,
      response: { disconnect: true },
      after: true,
    }
    expect((await run()).setup.state).toBe('done')
    expect(machines.changes.filter((change) => change === 'm4 POST /swarm/join')).toHaveLength(1)
  })

  it('leaves before rejoining after a partial join, and its stale node is removed', async () => {
    failNextJoin('m4')
    await run()
    const { swarm } = machines.machine('m1')
    const node = { role: 'worker', availability: 'active', labels: {}, version: 1 } as const
    // Simulate two interrupted joins. `half` already received its node certificate, and `lost` did not.
    swarm?.nodes.set('half', { id: 'half', machine: 'm4', ...node })
    swarm?.nodes.set('lost', { id: 'lost', machine: '', ...node })
    Object.assign(machines.machine('m4'), { state: 'error', nodeId: 'half', swarm })
    const done = await run()
    expect(findStep(done, 'Test the network').detail).toContain('Removed 1 unnamed node')
    expect(machines.changes).toContain('m4 POST /swarm/leave')
    expect(machines.describeSwarm('m1').nodes).toEqual(allNodes)
  })
})

describe('a server in another swarm', () => {
  it('is rejected before anything is changed', async () => {
    machines.makeForeign('m3')
    expect((await run()).operation.error?.message).toContain('m3 is already in another swarm')
    expect(machines.changes).toEqual([])
  })

  it('blocks a resumed run until it is skipped, and is never forced to leave', async () => {
    for (const name of ['m2', 'm4']) failNextJoin(name)
    await run()
    machines.makeForeign('m2')
    // The other swarm is currently down.
    machines.machine('m2').state = 'error'
    expect((await run()).operation.error?.code).toBe('swarm.already')
    expect(machines.describeSwarm('m1').nodes).toEqual(['m1 manager'])
    expect((await run(['m2'])).setup.state).toBe('done')
    expect(machines.describeSwarm('m1').nodes).toEqual(['m1 manager', 'm3 manager', 'm4 worker'])
    expect(machines.changes).not.toContain('m2 POST /swarm/leave')
  })

  it('stays in that swarm on undo, even if it moved there during its join', async () => {
    machines.onRequest = (request) => {
      if (request === 'm3 POST /swarm/join') machines.makeForeign('m3')
    }
    expect((await run()).operation.error?.code).toBe('swarm.already')
    machines.onRequest = () => {}
    expect((await undoSetup(app, id)).setup.state).toBe('undone')
    expect(names.map((name) => machines.machine(name).state)).toEqual([
      'inactive',
      'inactive',
      'active',
      'inactive',
    ])
  })
})

describe('a server that goes down', () => {
  it('does not block the others on resume, and can be skipped', async () => {
    expect((await runLosing('m4', isJoinRequest('m4'))).operation.error?.code).toBe('ssh.unreachable')
    const again = await run()
    expect(findStep(again, 'Check all').detail).toBe('3 of 4 servers responded; m4 is not responding')
    const done = await run(['m4'])
    expect(done.setup.state).toBe('done')
    expect(findStep(done, 'Continue without m4').detail).toContain('docker swarm leave --force on m4')
    expect(machines.describeSwarm('m1').nodes).toEqual(allNodes.slice(0, 3))
  })

  it('fails the network test if it had joined, and is ignored once skipped', async () => {
    const lost = await runLosing('m4', (request) => request === 'm1 POST /networks/create')
    expect(findStep(lost, 'Test the network').state).toBe('failed')
    expect((await run()).operation.error?.message).toContain('m4 is not responding')
    expect((await run(['m4'])).setup.state).toBe('done')
    expect(machines.describeSwarm('m1').nodes).toEqual(allNodes.slice(0, 3))
  })

  it('stops the setup until the server recovers, if the swarm has lost quorum', async () => {
    const isCounted = (request: string): boolean => isNode('m2')() && request === 'm1 GET /nodes'
    expect((await runLosing('m2', isCounted)).operation.error?.code).toBe('swarm.noQuorum')
    machines.machine('m2').dead = false
    expect((await run()).setup.state).toBe('done')
    expect(machines.describeSwarm('m1').nodes).toEqual(allNodes)
  })

  it('can be skipped as a manager only if the others have quorum', async () => {
    await runLosing('m3', isNode('m3'))
    machines.machine('m2').dead = true
    const stopped = await run(['m3'])
    expect([stopped.operation.error?.code, stopped.setup.state]).toEqual(['swarm.quorumAtRisk', 'stopped'])
    machines.machine('m2').dead = false
    expect((await run(['m3'])).setup.state).toBe('done')
    expect(machines.describeSwarm('m1').nodes).toEqual(['m1 manager', 'm2 manager', 'm4 worker'])
  })
})

describe('the first manager', () => {
  const savedHosts = () =>
    app.clusters.all().map(({ name, endpoint }) => `${name} ${endpoint.kind === 'ssh' ? endpoint.host : ''}`)
  const loseBeforeInit = async () => {
    machines.machine('m1').dead = true
    expect((await run()).setup.state).toBe('stopped')
  }
  const removeFirst = async (...others: string[]) => {
    const all = app.setups.get(id).choices.machines
    await app.setups.change(id, { machines: all.filter((each) => !['m1', ...others].includes(each.id)) })
    await eventually(() => expect(app.setups.get(id).notReady).toBeNull())
  }

  it('can be skipped before it creates the swarm, and the connection follows', async () => {
    await loseBeforeInit()
    expect((await run(['m1'])).setup.state).toBe('done')
    expect(machines.describeSwarm('m2').nodes).toEqual(allNodes.slice(1))
    expect(savedHosts()).toEqual(['prod m2'])
  })

  it('can be skipped after other managers have joined, and the connection keeps its ID', async () => {
    const { setup } = await runLosing('m1', (request) => request === 'm1 POST /networks/create')
    const done = await run(['m1'])
    expect([done.setup.state, done.setup.connectionId]).toEqual(['done', setup.connectionId])
    expect(machines.describeSwarm('m2').nodes).toEqual(allNodes.slice(1))
    expect(savedHosts()).toEqual(['prod m2'])
  })

  it('cannot be skipped while it is the only manager of the swarm', async () => {
    failNextJoin('m2')
    await run()
    await expect(run(['m1'])).rejects.toThrow('m1 cannot be skipped, because it is the only manager.')
    expect(savedHosts()).toEqual(['prod m1'])
  })

  it('can be removed, after which the recommended roles are shown and run', async () => {
    await app.setups.change(id, { plans: {} })
    await eventually(() => expect(app.setups.get(id).notReady).toBeNull())
    await loseBeforeInit()
    await removeFirst('m2', 'm3')
    expect(app.setups.get(id).roles).toEqual({ m4: { role: 'manager', isFixed: false } })
    expect((await run()).setup.state).toBe('done')
    expect(savedHosts()).toEqual(['prod m4'])
  })

  it('is not replaced by an action, whose connection leads to the old server', async () => {
    await loseBeforeInit()
    await removeFirst()
    const { runner } = app.setups.session(id)
    expect(() => runner.add([], app.setups.get(id).connectionId ?? '')).toThrow('first manager has changed')
  })

  it('takes the connection along if its address is corrected', async () => {
    const [, ...rest] = app.setups.get(id).choices.machines
    await loseBeforeInit()
    const moved = { id: 'm1', way: { kind: 'shared', host: 'm4' } } as const
    await app.setups.change(id, { machines: [moved, ...rest.slice(0, 2)] })
    app.setups.session(id).check(undefined)
    await eventually(() => expect(app.setups.get(id).notReady).toBeNull())
    await run()
    expect(savedHosts()).toEqual(['prod m4'])
  })
})

describe('undo with a server down', () => {
  const without = async (name: string): Promise<void> => {
    const { machines: all } = app.setups.get(id).choices
    await app.setups.change(id, { machines: all.filter((machine) => machine.id !== name) })
    // Wait for connectivity to be retested.
    await eventually(() => expect(app.setups.get(id).notReady).toBeNull())
  }

  it('removes the other servers, reports what remains and finishes on the next undo', async () => {
    await runLosing('m4', isJoinRequest('m4'))
    const partial = await undoSetup(app, id)
    expect([partial.setup.state, findStep(partial, 'm4').state]).toEqual(['stopped', 'failed'])
    expect(partial.operation.error?.hint).toContain('docker swarm leave --force on m4')
    expect(['m1', 'm2', 'm3'].filter((name) => machines.machine(name).state !== 'inactive')).toEqual([])
    machines.machine('m4').dead = false
    expect((await undoSetup(app, id)).setup.state).toBe('undone')
  })

  it('allows removing the first manager, after which the next manager creates a new swarm', async () => {
    await runLosing('m4', isJoinRequest('m4'))
    await expect(without('m2')).rejects.toMatchObject({ code: 'input.invalid', field: 'choices.machines' })
    machines.machine('m4').dead = false
    machines.machine('m1').dead = true
    expect(findStep(await undoSetup(app, id), 'm1').state).toBe('failed')
    await without('m1')
    expect((await run()).setup.state).toBe('done')
    expect(machines.describeSwarm('m2').nodes).toEqual(['m2 manager', 'm3 manager', 'm4 worker'])
  })
})
