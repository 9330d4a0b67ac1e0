// Setups saved by an earlier release (database format 10) can still be resumed and undone.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { beforeEach, expect, it } from 'vitest'
import type { SetupSummary } from '#shared/model/setup/setup.ts'
import type { FakeMachines } from '#testing/engine/fakeMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import { setupLabel } from './plan.ts'
import { createSetupEnv, runSetup, undoSetup, type FakeSetupApp } from '#testing/setup/appFixture.ts'
import { setupTable } from './setupTable.ts'

let machines: FakeMachines
let app: FakeSetupApp
let setups: readonly SetupSummary[]
beforeEach(async () => {
  const env = await createSetupEnv(9)
  ;({ machines } = env)
  const database = readFileSync(new URL('../../../testing/data/store/setups10.db.gz', import.meta.url))
  writeFileSync(join(env.folder, 'swarmdeck.db'), gunzipSync(database))
  app = await env.start()
  setups = app.setups.list()
})

const idOf = (name: string): string => setups.find((each) => each.name === name)?.id ?? expect.fail()
const statesOf = (...names: readonly string[]): string[] => names.map((name) => machines.machine(name).state)

/** Recreates the swarm as the earlier release left it, including its optional sample service. */
function seedSwarm(id: string, ...names: readonly string[]): void {
  const { spec } = setupTable(app.store.database, () => {}).read(id)
  const [first = ''] = names
  machines.makeForeign(first)
  const swarm = machines.machine(first).swarm ?? expect.fail()
  const labels = { [setupLabel]: id }
  Object.assign(swarm, { id: spec?.swarmId, labels })
  swarm.nodes.clear()
  for (const name of names) {
    const nodeId = spec?.nodeIds[name] ?? `node of ${name}`
    const role = name === first ? 'manager' : 'worker'
    swarm.nodes.set(nodeId, {
      id: nodeId,
      machine: name,
      role,
      availability: 'active',
      labels: {},
      version: 1,
    })
    Object.assign(machines.machine(name), { state: 'active', nodeId, swarm })
  }
  swarm.services.set('hello', { id: 'hello', spec: { Name: 'hello', Labels: labels, TaskTemplate: {} } })
}

it('lists old setups in their saved state, including a finished one with an unlock key', () => {
  expect(
    setups.map(({ name, state, holdsKey }) => `${name}: ${state}${holdsKey ? ', key' : ''}`).sort(),
  ).toEqual(['done: done, key', 'draft: draft', 'running: stopped', 'stopped: stopped'])
})

it('keeps the choices of a draft and runs it after a check', async () => {
  const id = idOf('draft')
  const { choices } = app.setups.get(id)
  expect(choices).toMatchObject({ verifyImage: 'busybox:1.36', accepted: ['m1/clock'], repairs: {} })
  app.setups.session(id).check(undefined)
  await eventually(() => expect(app.setups.get(id).notReady).toBeNull())
  expect((await runSetup(app, id)).setup.state).toBe('done')
})

it.each([
  ['stopped by a failed server', 'stopped', ['m2', 'm3'], 'm4'],
  ['interrupted when Swarmdeck exited', 'running', ['m7', 'm8', 'm9'], null],
])('resumes and fully undoes a setup that was %s', async (_, name, joined, missing) => {
  const id = idOf(name)
  seedSwarm(id, ...joined)
  const all = missing === null ? joined : [...joined, missing]
  const { operation, setup } = await runSetup(app, id)
  expect([operation.error, setup.state]).toEqual([null, 'done'])
  expect(machines.describeSwarm(all[0] ?? '').nodes).toEqual(
    all.map((each, index) => `${each} ${index === 0 ? 'manager' : 'worker'}`),
  )
  expect(app.clusters.all().map((each) => each.name)).toContain(name)
  expect((await undoSetup(app, id)).setup.state).toBe('undone')
  expect(new Set(statesOf(...all))).toEqual(new Set(['inactive']))
})

it('undoes a stopped setup without resuming it', async () => {
  const id = idOf('stopped')
  seedSwarm(id, 'm2', 'm3')
  expect((await undoSetup(app, id)).setup.state).toBe('undone')
  expect(statesOf('m2', 'm3')).toEqual(['inactive', 'inactive'])
})

it('returns the unlock key of a finished setup, and removes its connection on undo', async () => {
  const id = idOf('done')
  seedSwarm(id, 'm5', 'm6')
  expect(app.setups.unlockKey(id)).toBe('SWMKEY-1-m5')
  expect((await undoSetup(app, id)).setup.state).toBe('undone')
  expect(statesOf('m5', 'm6')).toEqual(['inactive', 'inactive'])
  await eventually(() => expect(app.clusters.all()).toEqual([]))
})
