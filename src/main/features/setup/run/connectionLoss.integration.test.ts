// Simulates this computer going offline during a setup. All servers become unreachable at once and later
// recover.
import { beforeAll, expect, it } from 'vitest'
import type { FakeMachines } from '#testing/engine/fakeMachines.ts'
import { createCheckedDraft, createSetupEnv, runSetup } from '#testing/setup/appFixture.ts'
import { startFastClock } from '#testing/fastClock.ts'

beforeAll(startFastClock)

const names = ['m1', 'm2', 'm3']

/**
 * Describes a connection loss during a write request.
 * - `at`: the request's sequence number, or 0 for a loss before the first request.
 * - `when`: `asked` if the request never arrives, or `done` if Docker applies it but the response is lost.
 */
interface Outage {
  readonly at: number
  readonly when: 'asked' | 'done'
}

it('stops and resumes to the same result, regardless of when the connection drops', async () => {
  expect(await runWithOutage({ at: 0, when: 'asked' })).toBe(true)
  for (let at = 1, cut = true; cut; at += 2) {
    // Run in parallel, because each case spends most of its time waiting to reconnect.
    const outages = [at, at + 1].flatMap((n): Outage[] => [
      { at: n, when: 'asked' },
      { at: n, when: 'done' },
    ])
    cut = (await Promise.all(outages.map(runWithOutage))).every(Boolean)
  }
}, 240_000)

/** @returns whether the run got far enough to trigger the outage */
async function runWithOutage(cut: Outage): Promise<boolean> {
  const label = `${cut.when} ${cut.at}`
  const { machines, start } = await createSetupEnv(names.length)
  const app = await start()
  const id = await createCheckedDraft(app, names, 2)
  const isOffline = scheduleOutage(machines, cut)
  const { operation, setup } = await runSetup(app, id)
  if (!isOffline()) return false
  expect([label, operation.state, setup.state]).toEqual([label, 'failed', 'stopped'])
  reconnect(machines)
  const after = await runSetup(app, id)
  const unfinished = after.operation.steps.filter(({ state }) => state !== 'done')
  expect([label, after.setup.state, unfinished]).toEqual([label, 'done', []])
  expect([label, machines.describeSwarm('m1')]).toEqual([
    label,
    { nodes: ['m1 manager', 'm2 manager', 'm3 worker'], networks: [], services: [] },
  ])
  expect(app.clusters.all()).toHaveLength(1)
  return true
}

/** @returns a function that reports whether the outage has started */
function scheduleOutage(machines: FakeMachines, { at, when }: Outage): () => boolean {
  let changes = 0
  const disconnectAll = (): void => machines.machines.forEach((machine) => void (machine.dead = true))
  if (at === 0) disconnectAll()
  machines.onRequest = (request) => {
    const [name = '', method, path = ''] = request.split(' ')
    if (method === 'GET' || path.includes('/exec')) return
    changes += 1
    if (changes !== at) return
    if (when === 'asked') return disconnectAll()
    machines.machine(name).fault = { path: /^/, response: { disconnect: true }, after: true }
    // Disconnect after this request and before the next one.
    queueMicrotask(disconnectAll)
  }
  return () => changes >= at
}

function reconnect(machines: FakeMachines): void {
  machines.onRequest = () => {}
  machines.machines.forEach((machine) => void (machine.dead = false))
}
