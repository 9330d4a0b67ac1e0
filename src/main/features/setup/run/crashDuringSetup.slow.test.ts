// Kills Swarmdeck at each write operation during a setup, using simulated servers.
import { describe, expect, it } from 'vitest'
import type { FakeMachines } from '#testing/engine/fakeMachines.ts'
import { eventually } from '#testing/lab/eventually.ts'
import {
  createCheckedDraft,
  createSetupEnv,
  runSetup,
  undoSetup,
  type CrashPoint,
  type RunResult,
  type FakeSetupApp,
} from '#testing/setup/appFixture.ts'

const names = ['m1', 'm2', 'm3']

interface Killed {
  readonly machines: FakeMachines
  readonly id: string
  readonly wasKilled: boolean
  /** The Swarmdeck instance that starts after the crash and uses the same data folder. */
  readonly next: FakeSetupApp
}

/** Kills Swarmdeck while it runs `work`. */
async function killedWhile(
  work: (swarmdeck: FakeSetupApp, id: string) => Promise<RunResult>,
  crashPoint: CrashPoint,
  createSwarmFirst = false,
): Promise<Killed> {
  const { machines, start } = await createSetupEnv(names.length)
  const swarmdeck = await start()
  const id = await createCheckedDraft(swarmdeck, names, 2)
  if (createSwarmFirst) await runSetup(swarmdeck, id)
  swarmdeck.crashAt(crashPoint)
  try {
    await work(swarmdeck, id)
  } catch (error) {
    // If the very first write fails, nothing has started and the error goes straight to the caller.
    if (!swarmdeck.isDead()) throw error
  }
  return { machines, id, wasKilled: swarmdeck.isDead(), next: await start() }
}

/**
 * Calls `check` with every possible crash point: before write 1, after write 1, before write 2, and so on.
 * Stops when `check` returns false, which means that the run finished without reaching the crash point.
 */
async function forEachCrashPoint(check: (crashPoint: CrashPoint) => Promise<boolean>): Promise<void> {
  for (let at = 1, killed = true; killed; at += 1) {
    const both = (['before', 'after'] as const).map((when) => check({ at, when }))
    killed = (await Promise.all(both)).every(Boolean)
  }
}

/**
 * Undoes the setup and checks that no server is in a swarm.
 * @returns whether there was anything to undo
 */
async function expectUndone({ machines, next, id }: Killed, label: string): Promise<boolean> {
  const { state } = next.setups.get(id)
  const hasStarted = state === 'stopped' || state === 'done'
  if (hasStarted) expect([label, (await undoSetup(next, id)).setup.state]).toEqual([label, 'undone'])
  const members = [...machines.machines.values()].filter((machine) => machine.state !== 'inactive')
  expect([label, members]).toEqual([label, []])
  return hasStarted
}

describe('after Swarmdeck is killed at any write', () => {
  it('a setup resumes and creates the same swarm', async () => {
    await forEachCrashPoint(async (crashPoint) => {
      const label = `killed ${crashPoint.when} write ${crashPoint.at}`
      const { machines, next, id, wasKilled } = await killedWhile(runSetup, crashPoint)
      const saved = next.setups.get(id)
      expect(['draft', 'stopped', 'done'], label).toContain(saved.state)
      if (saved.state === 'draft') {
        next.setups.session(id).check(undefined)
        await eventually(() => expect(next.setups.get(id).notReady).toBeNull())
      } else expect([label, saved.places['m3']]).toEqual([label, { name: 'm3', address: '10.0.0.3' }])
      if (saved.state !== 'done')
        expect([label, (await runSetup(next, id)).setup.state]).toEqual([label, 'done'])
      expect([label, machines.describeSwarm('m1')]).toEqual([
        label,
        { nodes: ['m1 manager', 'm2 manager', 'm3 worker'], networks: [], services: [] },
      ])
      expect([label, next.clusters.all().length]).toEqual([label, 1])
      return wasKilled
    })
  }, 240_000)

  it('a setup can be undone completely', async () => {
    await forEachCrashPoint(async (crashPoint) => {
      const label = `killed ${crashPoint.when} write ${crashPoint.at}`
      const killed = await killedWhile(runSetup, crashPoint)
      if (await expectUndone(killed, label))
        await eventually(() => expect([label, killed.next.clusters.all()]).toEqual([label, []]), 5000)
      return killed.wasKilled
    })
  }, 240_000)

  it('an interrupted undo resumes', async () => {
    await forEachCrashPoint(async (crashPoint) => {
      const killed = await killedWhile(undoSetup, crashPoint, true)
      await expectUndone(killed, `killed ${crashPoint.when} write ${crashPoint.at}`)
      return killed.wasKilled
    })
  }, 240_000)
})
