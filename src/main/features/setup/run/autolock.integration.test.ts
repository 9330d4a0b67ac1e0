// A Docker restart must not leave a manager locked before the user has seen the unlock key. If a locked
// server's swarm cannot be identified, the setup must assume that it is someone else's swarm.
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { errorResponse } from '#testing/engine/fakeEngine.ts'
import { swarmOptions } from '#shared/model/setup/setup.ts'
import { restartingShell } from '#testing/cluster/dockerRestartFixture.ts'
import { owners } from '#core/store/secrets.ts'
import type { FakeMachine } from '#testing/engine/fakeSwarmJoinApi.ts'
import {
  startWithSwarm,
  createCheckedDraft,
  createSetupEnv,
  runSetup,
  findStep,
  undoSetup,
  type FakeSetupApp,
  type SetupTestEnv,
} from '#testing/setup/appFixture.ts'
import { restartLocked, matchCertificate } from '#testing/setup/autolockFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const names = ['m1', 'm2', 'm3', 'm4']
const managers = ['m1', 'm2', 'm3']
const options = swarmOptions.parse({ autolock: true })

let env: SetupTestEnv
let app: FakeSetupApp
beforeEach(async () => {
  env = await createSetupEnv(4)
  matchCertificate(env.machines.machines.values())
  app = await env.start()
})
afterEach(() => vi.restoreAllMocks())

const machine = (name: string): FakeMachine => env.machines.machine(name)
const restart = (...all: readonly string[]): void => all.forEach((name) => restartLocked(machine(name)))
const storedKey = (id: string): string | null => app.store.secrets.get(owners.setupSwarm(id))
const failRequest = (name: string, path: RegExp): void => {
  machine(name).fault = { path, response: errorResponse(500, 'disk on fire') }
}
const leaves = (): readonly string[] => env.machines.changes.filter((each) => each.endsWith('/leave'))
const autolockDraft = (): Promise<string> => createCheckedDraft(app, names, 3, { options })

describe('a new swarm with autolock', () => {
  it('turns autolock on after all managers join, and stores the key encrypted', async () => {
    const id = await autolockDraft()
    const keys: unknown[] = []
    env.machines.onRequest = (request) => {
      if (request.endsWith('/swarm/join')) keys.push(machine('m1').swarm?.unlockKey)
    }
    const done = await runSetup(app, id)
    expect([done.setup.state, keys]).toEqual(['done', ['', '', '']])
    expect(env.machines.changes.at(-1)).toBe('m1 POST /swarm/update')
    const key = machine('m1').swarm?.unlockKey ?? expect.fail()
    expect([storedKey(id), app.setups.unlockKey(id)]).toEqual([key, key])
    expect(JSON.stringify([done, app.store.audit.list({ limit: 100 })])).not.toContain('SWMKEY')
    for (const name of readdirSync(env.folder).filter((each) => each.includes('.db')))
      expect(readFileSync(join(env.folder, name)).includes(key)).toBe(false)
    const readOnly = app.clusters.all().map((each) => ({ ...each, readOnly: true }))
    Object.assign(app.clusters, { all: () => readOnly })
    expect(() => app.setups.unlockKey(id)).toThrow(/is read-only/)
  })

  it('unlocks a restarted manager on resume, with the key from another manager', async () => {
    const id = await autolockDraft()
    failRequest('m1', /^GET \/swarm\/unlockkey/)
    expect(findStep(await runSetup(app, id), 'Turn autolock on').state).toBe('failed')
    restart('m1')
    expect((await runSetup(app, id)).setup.state).toBe('done')
    expect([machine('m1').state, storedKey(id)]).toEqual(['active', machine('m1').swarm?.unlockKey])
  })

  it('can be undone if the key is lost', async () => {
    const id = await autolockDraft()
    failRequest('m1', /^GET \/swarm\/unlockkey/)
    await runSetup(app, id)
    restart(...managers)
    expect((await runSetup(app, id)).operation.error).toMatchObject({
      code: 'swarm.locked',
      hint: expect.stringContaining('Or undo'),
    })
    expect((await undoSetup(app, id)).setup.state).toBe('undone')
    expect(names.map((name) => machine(name).state)).toEqual(names.map(() => 'inactive'))
  })

  it('discards the old key when a new swarm is created after a partial undo', async () => {
    const id = await autolockDraft()
    await runSetup(app, id)
    machine('m4').dead = true
    await undoSetup(app, id)
    expect(storedKey(id)).not.toBeNull()
    machine('m4').dead = false
    failRequest('m2', /^POST \/swarm\/join/)
    await runSetup(app, id)
    expect(storedKey(id)).toBeNull()
    // m4 was down during the undo, so it still considered itself a node of the old swarm. Check that it has
    // joined the new swarm anyway.
    expect(env.machines.describeSwarm('m1').nodes).toEqual(['m1 manager', 'm4 worker'])
  })
})

describe('a server that has moved to another, locked swarm', () => {
  /** Fails a step, then moves the server to another swarm that uses autolock. */
  async function moveToLockedSwarm(name: string, path: RegExp): Promise<string> {
    const id = await autolockDraft()
    failRequest(name, path)
    expect((await runSetup(app, id)).setup.state).toBe('stopped')
    env.machines.makeForeign(name)
    restart(name)
    return id
  }

  it('is not forced to leave by a resumed run or by undo', async () => {
    const id = await moveToLockedSwarm('m1', /^POST \/swarm\/init/)
    expect((await runSetup(app, id)).operation.error).toMatchObject({
      code: 'swarm.locked',
      hint: expect.stringContaining('docker swarm unlock'),
    })
    const after = await undoSetup(app, id)
    expect(findStep(after, 'm1').detail).toBe('m1 is now in another swarm and was not changed')
    expect([after.setup.state, leaves()]).toEqual(['undone', []])
  })

  it('can be skipped without being changed', async () => {
    const id = await moveToLockedSwarm('m2', /^POST \/swarm\/join/)
    expect((await runSetup(app, id)).operation.error?.code).toBe('swarm.locked')
    expect((await runSetup(app, id, ['m2'])).setup.state).toBe('done')
    expect(env.machines.describeSwarm('m1').nodes).toEqual(['m1 manager', 'm3 manager', 'm4 worker'])
    expect(leaves()).toEqual([])
  })

  it('needs manual action if its swarm ID cannot be read', async () => {
    const id = await moveToLockedSwarm('m2', /^POST \/swarm\/join/)
    Object.assign(machine('m2'), { shell: async () => '' })
    const partial = await undoSetup(app, id)
    expect(findStep(partial, 'm2').state).toBe('failed')
    expect(partial.operation.error).toMatchObject({
      code: 'swarm.locked',
      hint: expect.stringMatching(/docker swarm unlock .* docker swarm leave --force/),
    })
    expect(leaves()).not.toContain('m2 POST /swarm/leave')
  })
})

it('unlocks a joining manager after restarting Docker on it', async () => {
  const existing = await startWithSwarm(env, [], { autolock: true })
  const isolated = machine('m3')
  const shell = restartingShell(() => void Object.assign(isolated, { isolated: false, state: 'locked' }))
  Object.assign(isolated, { isolated: true, shell })
  const id = await createCheckedDraft(existing.app, ['m2', 'm3'], 2, {}, existing.connectionId)
  const done = await runSetup(existing.app, id)
  expect(findStep(done, 'Test the network').detail).toMatch(/restarted Docker on m3/)
  expect([done.setup.state, isolated.state]).toEqual(['done', 'active'])
})
