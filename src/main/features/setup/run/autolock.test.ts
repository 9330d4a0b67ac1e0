// A restart must not lock a manager out before the user has seen the key. A locked server is treated as part of
// another swarm unless it provably belongs to this one.
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { errorResponse } from '../../../../testing/engine/fakeEngine.ts'
import { swarmOptions } from '../../../../shared/model/setup.ts'
import { restartingShell } from '../../../../testing/cluster/restartFixture.ts'
import { owners } from '../../../core/store/secrets.ts'
import type { FakeMachine } from '../../../../testing/engine/machinesApi.ts'
import {
  besideSwarm,
  checkedDraft,
  playground,
  ran,
  stepOf,
  undone,
  type FakeProgram,
  type Playground,
} from '../../../../testing/setup/programFixture.ts'
import { restartLocked, matchCertificate } from '../../../../testing/setup/lockingFixture.ts'
import { startFastClock } from '../../../../testing/fastClock.ts'

beforeAll(startFastClock)

const names = ['m1', 'm2', 'm3', 'm4']
const managers = ['m1', 'm2', 'm3']
const options = swarmOptions.parse({ autolock: true })

let ground: Playground
let program: FakeProgram
beforeEach(async () => {
  ground = await playground(4)
  matchCertificate(ground.machines.machines.values())
  program = await ground.start()
})
afterEach(() => vi.restoreAllMocks())

const machine = (name: string): FakeMachine => ground.machines.machine(name)
const restart = (...all: readonly string[]): void => all.forEach((name) => restartLocked(machine(name)))
const heldKey = (id: string): string | null => program.store.secrets.one(owners.setupSwarm(id))
const refuse = (name: string, path: RegExp): void => {
  machine(name).fault = { path, response: errorResponse(500, 'disk on fire') }
}
const leaves = (): readonly string[] => ground.machines.changes.filter((each) => each.endsWith('/leave'))
const locking = (): Promise<string> => checkedDraft(program, names, 3, { options })

describe('a new swarm with autolock', () => {
  it('turns autolock on after all managers join, and stores the key encrypted', async () => {
    const id = await locking()
    const keys: unknown[] = []
    ground.machines.onRequest = (request) => {
      if (request.endsWith('/swarm/join')) keys.push(machine('m1').swarm?.unlockKey)
    }
    const done = await ran(program, id)
    expect([done.setup.state, keys]).toEqual(['done', ['', '', '']])
    expect(ground.machines.changes.at(-1)).toBe('m1 POST /swarm/update')
    const key = machine('m1').swarm?.unlockKey ?? expect.fail()
    expect([heldKey(id), program.setups.unlockKey(id)]).toEqual([key, key])
    expect(JSON.stringify([done, program.store.audit.list({ limit: 100 })])).not.toContain('SWMKEY')
    for (const name of readdirSync(ground.folder).filter((each) => each.includes('.db')))
      expect(readFileSync(join(ground.folder, name)).includes(key)).toBe(false)
    const readOnly = program.clusters.all().map((each) => ({ ...each, readOnly: true }))
    Object.assign(program.clusters, { all: () => readOnly })
    expect(() => program.setups.unlockKey(id)).toThrow(/is read-only/)
  })

  it('unlocks a restarted manager on resume, with the key from another manager', async () => {
    const id = await locking()
    refuse('m1', /^GET \/swarm\/unlockkey/)
    expect(stepOf(await ran(program, id), 'Turn autolock on').state).toBe('failed')
    restart('m1')
    expect((await ran(program, id)).setup.state).toBe('done')
    expect([machine('m1').state, heldKey(id)]).toEqual(['active', machine('m1').swarm?.unlockKey])
  })

  it('can be undone if the key is lost', async () => {
    const id = await locking()
    refuse('m1', /^GET \/swarm\/unlockkey/)
    await ran(program, id)
    restart(...managers)
    expect((await ran(program, id)).operation.error).toMatchObject({
      code: 'swarm.locked',
      hint: expect.stringContaining('Or undo'),
    })
    expect((await undone(program, id)).setup.state).toBe('undone')
    expect(names.map((name) => machine(name).state)).toEqual(names.map(() => 'inactive'))
  })

  it('discards the old key when a new swarm is created after a partial undo', async () => {
    const id = await locking()
    await ran(program, id)
    machine('m4').dead = true
    await undone(program, id)
    expect(heldKey(id)).not.toBeNull()
    machine('m4').dead = false
    refuse('m2', /^POST \/swarm\/join/)
    await ran(program, id)
    expect(heldKey(id)).toBeNull()
    // m4 was down during the undo, so it still considered itself a node of the first swarm.
    expect(ground.machines.picture('m1').nodes).toEqual(['m1 manager', 'm4 worker'])
  })
})

describe('a server that has moved to another, locked swarm', () => {
  /** Fails a step, then moves the server to another swarm that uses autolock. */
  async function taken(name: string, path: RegExp): Promise<string> {
    const id = await locking()
    refuse(name, path)
    expect((await ran(program, id)).setup.state).toBe('stopped')
    ground.machines.makeForeign(name)
    restart(name)
    return id
  }

  it('is not forced to leave by a resumed run or by undo', async () => {
    const id = await taken('m1', /^POST \/swarm\/init/)
    expect((await ran(program, id)).operation.error).toMatchObject({
      code: 'swarm.locked',
      hint: expect.stringContaining('docker swarm unlock'),
    })
    const after = await undone(program, id)
    expect(stepOf(after, 'm1').detail).toBe('m1 is now in another swarm and was not changed')
    expect([after.setup.state, leaves()]).toEqual(['undone', []])
  })

  it('can be skipped without being changed', async () => {
    const id = await taken('m2', /^POST \/swarm\/join/)
    expect((await ran(program, id)).operation.error?.code).toBe('swarm.locked')
    expect((await ran(program, id, ['m2'])).setup.state).toBe('done')
    expect(ground.machines.picture('m1').nodes).toEqual(['m1 manager', 'm3 manager', 'm4 worker'])
    expect(leaves()).toEqual([])
  })

  it('needs manual action if its swarm ID cannot be read', async () => {
    const id = await taken('m2', /^POST \/swarm\/join/)
    Object.assign(machine('m2'), { shell: async () => '' })
    const half = await undone(program, id)
    expect(stepOf(half, 'm2').state).toBe('failed')
    expect(half.operation.error).toMatchObject({
      code: 'swarm.locked',
      hint: expect.stringMatching(/docker swarm unlock .* docker swarm leave --force/),
    })
    expect(leaves()).not.toContain('m2 POST /swarm/leave')
  })
})

it('unlocks a joining manager after restarting Docker on it', async () => {
  const beside = await besideSwarm(ground, [], { autolock: true })
  const lonely = machine('m3')
  const shell = restartingShell(() => void Object.assign(lonely, { lonely: false, state: 'locked' }))
  Object.assign(lonely, { lonely: true, shell })
  const id = await checkedDraft(beside.program, ['m2', 'm3'], 2, {}, beside.connectionId)
  const done = await ran(beside.program, id)
  expect(stepOf(done, 'Test the network').detail).toMatch(/restarted Docker on m3/)
  expect([done.setup.state, lonely.state]).toEqual(['done', 'active'])
})
