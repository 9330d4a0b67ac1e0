// Machines that refuse, die or are taken by somebody else in the middle of a run: how it goes on, with them or without.
import { beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { errorResponse } from '../../../../testing/engine/fakeEngine.ts'
import type { FakeMachines } from '../../../../testing/engine/fakeMachines.ts'
import { eventually } from '../../../../testing/lab/eventually.ts'
import {
  checkedDraft,
  playground,
  ran,
  stepOf,
  undone,
  type Ended,
  type FakeProgram,
} from '../../../../testing/setup/programFixture.ts'
import { startFastClock } from '../../../../testing/fastClock.ts'

beforeAll(startFastClock)

const names = ['m1', 'm2', 'm3', 'm4']
const whole = ['m1 manager', 'm2 manager', 'm3 manager', 'm4 worker']
let machines: FakeMachines
let program: FakeProgram
let id: string
beforeEach(async () => {
  const ground = await playground(4)
  ;({ machines } = ground)
  program = await ground.start()
  id = await checkedDraft(program, names, 3)
})

/** Its next join does not succeed. */
const refuse = (name: string, message = 'disk on fire'): void => {
  machines.machine(name).fault = { path: /^POST \/swarm\/join/, response: errorResponse(500, message) }
}
const run = (gone?: readonly string[]): Promise<Ended> => ran(program, id, gone)
/** A run in which a machine dies at the first request for which this holds. */
async function runLosing(name: string, when: (request: string) => boolean): Promise<Ended> {
  machines.onRequest = (request) => {
    if (when(request)) machines.machine(name).dead = true
  }
  const ended = await run()
  machines.onRequest = () => {}
  expect([ended.operation.state, ended.setup.state]).toEqual(['failed', 'stopped'])
  return ended
}
const isAsked = (name: string) => (request: string) => request === `${name} POST /swarm/join`
const isNode = (name: string) => () => machines.machine(name).nodeId !== null

describe('a machine that refuses', () => {
  it('is named; those that do not need it go on, and once it is right the run does', async () => {
    const said =
      'rpc error: code = InvalidArgument desc = A valid join token is necessary to join this cluster'
    refuse('m3', said)
    const stopped = await run()
    expect([stopped.operation.error?.code, stopped.setup.state]).toEqual(['swarm.tokenRefused', 'stopped'])
    const states = ['Join m3', 'Join m4', 'Test the network'].map((words) => stepOf(stopped, words).state)
    expect(states).toEqual(['failed', 'done', 'skipped'])
    expect((await run()).setup.state).toBe('done')
    expect(machines.picture('m1').nodes).toEqual(whole)
  })

  it('can be given up: it is forgotten, and the swarm does without', async () => {
    refuse('m4')
    await run()
    const { setup } = await run(['m4'])
    expect([setup.state, setup.choices.machines.map((machine) => machine.id)]).toEqual([
      'done',
      ['m1', 'm2', 'm3'],
    ])
    expect([machines.machine('m4').state, machines.picture('m1').nodes]).toEqual([
      'inactive',
      whole.slice(0, 3),
    ])
  })

  it('has joined once where only its answer was lost', async () => {
    machines.machine('m4').fault = {
      path: /^POST \/swarm\/join/,
      response: { disconnect: true },
      after: true,
    }
    expect((await run()).setup.state).toBe('done')
    expect(machines.changes.filter((change) => change === 'm4 POST /swarm/join')).toHaveLength(1)
  })

  it('and is left half joined leaves before it joins anew; the swarm forgets what it had been', async () => {
    refuse('m4')
    await run()
    const { swarm } = machines.machine('m1')
    const node = { role: 'worker', availability: 'active', labels: {}, version: 1 } as const
    // As where its certificate came, and nothing after it; and where not even that came.
    swarm?.nodes.set('half', { id: 'half', machine: 'm4', ...node })
    swarm?.nodes.set('lost', { id: 'lost', machine: '', ...node })
    Object.assign(machines.machine('m4'), { state: 'error', nodeId: 'half', swarm })
    const done = await run()
    expect(stepOf(done, 'Test the network').detail).toContain('Removed one node without a name')
    expect(machines.changes).toContain('m4 POST /swarm/leave')
    expect(machines.picture('m1').nodes).toEqual(whole)
  })
})

describe('a machine that is in another swarm', () => {
  it('is refused before anything is changed anywhere', async () => {
    machines.makeForeign('m3')
    expect((await run()).operation.error?.message).toContain('m3 is in another swarm already')
    expect(machines.changes).toEqual([])
  })

  it('since its join keeps the others from joining until it is given up, and is never forced out', async () => {
    for (const name of ['m2', 'm4']) refuse(name)
    await run()
    machines.makeForeign('m2')
    // That swarm does not run at the moment.
    machines.machine('m2').state = 'error'
    expect((await run()).operation.error?.code).toBe('swarm.already')
    expect(machines.picture('m1').nodes).toEqual(['m1 manager'])
    expect((await run(['m2'])).setup.state).toBe('done')
    expect(machines.picture('m1').nodes).toEqual(['m1 manager', 'm3 manager', 'm4 worker'])
    expect(machines.changes).not.toContain('m2 POST /swarm/leave')
  })

  it('since the middle of its join is not taken out of that one by undo', async () => {
    machines.onRequest = (request) => {
      if (request === 'm3 POST /swarm/join') machines.makeForeign('m3')
    }
    expect((await run()).operation.error?.code).toBe('swarm.already')
    machines.onRequest = () => {}
    expect((await undone(program, id)).setup.state).toBe('undone')
    expect(names.map((name) => machines.machine(name).state)).toEqual([
      'inactive',
      'inactive',
      'active',
      'inactive',
    ])
  })
})

describe('a machine that dies', () => {
  it('while it joins holds back nobody when the run goes on, and can be given up then', async () => {
    expect((await runLosing('m4', isAsked('m4'))).operation.error?.code).toBe('ssh.unreachable')
    const again = await run()
    expect(stepOf(again, 'Check all').detail).toBe('3 of 4 answer; m4 does not')
    const done = await run(['m4'])
    expect(done.setup.state).toBe('done')
    expect(stepOf(done, 'Go on without m4').detail).toContain('docker swarm leave --force on m4')
    expect(machines.picture('m1').nodes).toEqual(whole.slice(0, 3))
  })

  it('after it joined fails the test of the network, and is not waited for once it is given up', async () => {
    const lost = await runLosing('m4', (request) => request === 'm1 POST /networks/create')
    expect(stepOf(lost, 'Test the network').state).toBe('failed')
    expect((await run()).operation.error?.message).toContain('m4 does not answer')
    expect((await run(['m4'])).setup.state).toBe('done')
    expect(machines.picture('m1').nodes).toEqual(whole.slice(0, 3))
  })

  it('and takes the majority with it stops the run; once it is back that goes on', async () => {
    const isCounted = (request: string): boolean => isNode('m2')() && request === 'm1 GET /nodes'
    expect((await runLosing('m2', isCounted)).operation.error?.code).toBe('swarm.noQuorum')
    machines.machine('m2').dead = false
    expect((await run()).setup.state).toBe('done')
    expect(machines.picture('m1').nodes).toEqual(whole)
  })

  it('as a manager is given up once the others have a majority without it', async () => {
    await runLosing('m3', isNode('m3'))
    machines.machine('m2').dead = true
    const stopped = await run(['m3'])
    expect([stopped.operation.error?.code, stopped.setup.state]).toEqual(['swarm.quorumAtRisk', 'stopped'])
    machines.machine('m2').dead = false
    expect((await run(['m3'])).setup.state).toBe('done')
    expect(machines.picture('m1').nodes).toEqual(['m1 manager', 'm2 manager', 'm4 worker'])
  })
})

describe('undo, where a machine is dead', () => {
  const without = async (name: string): Promise<void> => {
    const { machines: all } = program.setups.get(id).choices
    await program.setups.change(id, { machines: all.filter((machine) => machine.id !== name) })
    // Who reaches whom is tried anew.
    await eventually(() => expect(program.setups.get(id).notReady).toBeNull())
  }

  it('takes back the rest and says what is left; the next one goes on with it', async () => {
    await runLosing('m4', isAsked('m4'))
    const half = await undone(program, id)
    expect([half.setup.state, stepOf(half, 'm4').state]).toEqual(['stopped', 'failed'])
    expect(half.operation.error?.hint).toContain('docker swarm leave --force on m4')
    expect(['m1', 'm2', 'm3'].filter((name) => machines.machine(name).state !== 'inactive')).toEqual([])
    machines.machine('m4').dead = false
    expect((await undone(program, id)).setup.state).toBe('undone')
  })

  it('lets it be taken out, also where the swarm was made on it: the next manager makes another one', async () => {
    await runLosing('m4', isAsked('m4'))
    await expect(without('m2')).rejects.toMatchObject({ code: 'input.invalid', field: 'choices.machines' })
    machines.machine('m4').dead = false
    machines.machine('m1').dead = true
    expect(stepOf(await undone(program, id), 'm1').state).toBe('failed')
    await without('m1')
    expect((await run()).setup.state).toBe('done')
    expect(machines.picture('m2').nodes).toEqual(['m2 manager', 'm3 manager', 'm4 worker'])
  })
})
