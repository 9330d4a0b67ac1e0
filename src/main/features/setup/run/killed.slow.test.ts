// Kills Swarmdeck at every write of a setup, on simulated servers.
import { describe, expect, it } from 'vitest'
import type { FakeMachines } from '../../../../testing/engine/fakeMachines.ts'
import { eventually } from '../../../../testing/lab/eventually.ts'
import {
  checkedDraft,
  playground,
  ran,
  undone,
  type Death,
  type Ended,
  type FakeProgram,
} from '../../../../testing/setup/programFixture.ts'

const names = ['m1', 'm2', 'm3']

interface Killed {
  readonly machines: FakeMachines
  readonly id: string
  readonly wasKilled: boolean
  /** Swarmdeck after a restart with the same data folder. */
  readonly next: FakeProgram
}

/** Kills Swarmdeck while it runs `work`. */
async function killedWhile(
  work: (program: FakeProgram, id: string) => Promise<Ended>,
  death: Death,
  isMade = false,
): Promise<Killed> {
  const { machines, start } = await playground(names.length)
  const program = await start()
  const id = await checkedDraft(program, names, 2)
  if (isMade) await ran(program, id)
  program.doom(death)
  try {
    await work(program, id)
  } catch (error) {
    // If the very first write fails, nothing has started and the error goes straight to the caller.
    if (!program.isDead()) throw error
  }
  return { machines, id, wasKilled: program.isDead(), next: await start() }
}

/** Tries a crash before and after each write, until `check` reports that no write was left to crash at. */
async function everywhere(prove: (death: Death) => Promise<boolean>): Promise<void> {
  for (let at = 1, killed = true; killed; at += 1) {
    const both = (['before', 'after'] as const).map((when) => prove({ at, when }))
    killed = (await Promise.all(both)).every(Boolean)
  }
}

/** Undoes the setup and checks that no server is in a swarm. @returns whether there was anything to undo */
async function takenBack({ machines, next, id }: Killed, place: string): Promise<boolean> {
  const { state } = next.setups.get(id)
  const isBegun = state === 'stopped' || state === 'done'
  if (isBegun) expect([place, (await undone(next, id)).setup.state]).toEqual([place, 'undone'])
  const inside = [...machines.machines.values()].filter((machine) => machine.state !== 'inactive')
  expect([place, inside]).toEqual([place, []])
  return isBegun
}

describe('after Swarmdeck is killed at any write', () => {
  it('a setup resumes and creates the same swarm', async () => {
    await everywhere(async (death) => {
      const place = `killed ${death.when} write ${death.at}`
      const { machines, next, id, wasKilled } = await killedWhile(ran, death)
      const left = next.setups.get(id)
      expect(['draft', 'stopped', 'done'], place).toContain(left.state)
      if (left.state === 'draft') {
        next.setups.session(id).check(undefined)
        await eventually(() => expect(next.setups.get(id).notReady).toBeNull())
      } else expect([place, left.places['m3']]).toEqual([place, { name: 'm3', address: '10.0.0.3' }])
      if (left.state !== 'done') expect([place, (await ran(next, id)).setup.state]).toEqual([place, 'done'])
      expect([place, machines.picture('m1')]).toEqual([
        place,
        { nodes: ['m1 manager', 'm2 manager', 'm3 worker'], networks: [], services: [] },
      ])
      expect([place, next.clusters.all().length]).toEqual([place, 1])
      return wasKilled
    })
  }, 240_000)

  it('a setup can be undone completely', async () => {
    await everywhere(async (death) => {
      const place = `killed ${death.when} write ${death.at}`
      const killed = await killedWhile(ran, death)
      if (await takenBack(killed, place))
        await eventually(() => expect([place, killed.next.clusters.all()]).toEqual([place, []]), 5000)
      return killed.wasKilled
    })
  }, 240_000)

  it('an interrupted undo resumes', async () => {
    await everywhere(async (death) => {
      const killed = await killedWhile(undone, death, true)
      await takenBack(killed, `killed ${death.when} write ${death.at}`)
      return killed.wasKilled
    })
  }, 240_000)
})
