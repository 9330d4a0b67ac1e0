// A program that is killed at any write of a run, on machines that are not there, but behave.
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
  /** The next program on the same folder. */
  readonly next: FakeProgram
}

/** Kills a program while it does this. @param isMade the swarm is made before */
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
    // Where the very first write failed, nothing was begun: the user hears of it at once.
    if (!program.isDead()) throw error
  }
  return { machines, id, wasKilled: program.isDead(), next: await start() }
}

/** At each of its writes, until it has no more of them. */
async function everywhere(prove: (death: Death) => Promise<boolean>): Promise<void> {
  for (let at = 1, killed = true; killed; at += 1) {
    const both = (['before', 'after'] as const).map((when) => prove({ at, when }))
    killed = (await Promise.all(both)).every(Boolean)
  }
}

/** No machine is in a swarm any more. @returns whether there was something to take back */
async function takenBack({ machines, next, id }: Killed, place: string): Promise<boolean> {
  const { state } = next.setups.get(id)
  const isBegun = state === 'stopped' || state === 'done'
  if (isBegun) expect([place, (await undone(next, id)).setup.state]).toEqual([place, 'undone'])
  const inside = [...machines.machines.values()].filter((machine) => machine.state !== 'inactive')
  expect([place, inside]).toEqual([place, []])
  return isBegun
}

describe('a program that is killed', () => {
  it('in the middle of a run goes on to the same swarm, wherever it was killed', async () => {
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

  it('in the middle of a run takes everything back, wherever it was killed', async () => {
    await everywhere(async (death) => {
      const place = `killed ${death.when} write ${death.at}`
      const killed = await killedWhile(ran, death)
      if (await takenBack(killed, place))
        await eventually(() => expect([place, killed.next.clusters.all()]).toEqual([place, []]), 5000)
      return killed.wasKilled
    })
  }, 240_000)

  it('while it takes back goes on taking back', async () => {
    await everywhere(async (death) => {
      const killed = await killedWhile(undone, death, true)
      await takenBack(killed, `killed ${death.when} write ${death.at}`)
      return killed.wasKilled
    })
  }, 240_000)
})
