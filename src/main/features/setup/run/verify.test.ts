import { beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { restartingShell } from '../../../../testing/cluster/restartFixture.ts'
import type { FakeMachine } from '../../../../testing/engine/machinesApi.ts'
import {
  checkedDraft,
  playground,
  ran,
  stepOf,
  type Playground,
} from '../../../../testing/setup/programFixture.ts'
import { readyText } from './verify.ts'
import { startFastClock } from '../../../../testing/fastClock.ts'

beforeAll(startFastClock)

let ground: Playground
beforeEach(async () => {
  ground = await playground(4)
})
const machine = (name: string): FakeMachine => ground.machines.machine(name)
/** Creates a swarm from all servers and returns the result text of the network test. */
async function tested(options?: Parameters<Playground['start']>[0]): Promise<string> {
  const program = await ground.start(options)
  const id = await checkedDraft(program, ['m1', 'm2', 'm3', 'm4'], 3)
  const { operation } = await ran(program, id)
  return `${stepOf({ operation }, 'Test the network').detail} ${operation.error?.hint ?? ''}`.trim()
}

describe('the network test', () => {
  it('waits for a node that is discovered late', async () => {
    machine('m2').unheard = 1
    expect(await tested({ gossipMs: 60_000 })).toBe(
      'All 4 nodes are ready; 12 of 12 ways over the overlay work',
    )
  })

  it('restarts Docker on an isolated node', async () => {
    const lonely = machine('m3')
    Object.assign(lonely, { lonely: true, shell: restartingShell(() => void (lonely.lonely = false)) })
    expect(await tested()).toMatch(/12 of 12 .*restarted Docker on m3/)
  })

  it('tells the user to restart Docker if Swarmdeck cannot', async () => {
    machine('m3').lonely = true
    expect(await tested()).toContain('Restart Docker on m3')
  })

  it('lists the routes that fail', async () => {
    machine('m2').unheard = 9
    expect(await tested()).toContain(
      '3 of 12 ways over the overlay do not work: m2 to m1, m2 to m3, m2 to m4.',
    )
  })

  it('restarts Docker repeatedly until overlay networking works', async () => {
    const first = machine('m1')
    let starts = 0
    const shell = restartingShell(() => {
      starts += 1
      first.peerless = starts < 2
    })
    Object.assign(first, { peerless: true, shell })
    expect(await tested()).toMatch(/; restarted Docker on m1 because it could not create/)
    expect(starts).toBe(2)
  })

  it('does not restart Docker when a finished setup is run again', async () => {
    const program = await ground.start()
    const id = await checkedDraft(program, ['m1', 'm2', 'm3'], 3)
    expect((await ran(program, id)).setup.state).toBe('done')
    const told: string[] = []
    const shell = async (script: string): Promise<string> => {
      told.push(script)
      return 'service sysv\n'
    }
    Object.assign(machine('m3'), { lonely: true, shell })
    expect((await ran(program, id)).operation.error?.hint).toMatch(/^Restart Docker on m3/)
    expect(told).toEqual([])
  })
})

it('counts the nodes that are ready, and names those that are not', () => {
  const node = (hostname: string, state: 'ready' | 'down' = 'ready') => ({ hostname, state })
  expect(readyText([node('a'), node('b')])).toBe('All 2 nodes are ready')
  expect(readyText([node('a'), node('b', 'down')])).toBe('1 of 2 nodes are ready (b is not)')
  const away = ['b', 'c', 'd', 'e', 'f'].map((name) => node(name, 'down'))
  expect(readyText([node('a'), ...away])).toBe('1 of 6 nodes are ready (b, c, d and 2 more are not)')
})
