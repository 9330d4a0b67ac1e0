// Who finds whom on the overlay network of a new swarm, and what is done where a way does not work.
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
/** Makes a swarm of all. @returns what its last step says */
async function tested(options?: Parameters<Playground['start']>[0]): Promise<string> {
  const program = await ground.start(options)
  const id = await checkedDraft(program, ['m1', 'm2', 'm3', 'm4'], 3)
  const { operation } = await ran(program, id)
  return `${stepOf({ operation }, 'Test the network').detail} ${operation.error?.hint ?? ''}`.trim()
}

describe('the test of the network', () => {
  it('waits for a node that the others find only later', async () => {
    machine('m2').unheard = 1
    expect(await tested({ gossipMs: 60_000 })).toBe(
      'All 4 nodes are ready; 12 of 12 ways over the overlay work',
    )
  })

  it('starts an engine again that missed the others when it joined', async () => {
    const lonely = machine('m3')
    Object.assign(lonely, { lonely: true, shell: restartingShell(() => void (lonely.lonely = false)) })
    expect(await tested()).toMatch(/12 of 12 .*engine of m3 was started again/)
  })

  it('says which engine to start where Swarmdeck may not', async () => {
    machine('m3').lonely = true
    expect(await tested()).toContain('Start Docker again on m3')
  })

  it('names the ways that do not work', async () => {
    machine('m2').unheard = 9
    expect(await tested()).toContain(
      '3 of 12 ways over the overlay do not work: m2 to m1, m2 to m3, m2 to m4.',
    )
  })

  it('starts an engine again that lost its part in overlay networks, as often as that takes', async () => {
    const first = machine('m1')
    let starts = 0
    const shell = restartingShell(() => {
      starts += 1
      first.peerless = starts < 2
    })
    Object.assign(first, { peerless: true, shell })
    expect(await tested()).toMatch(/; the engine of m1 was started again, since it made no/)
    expect(starts).toBe(2)
  })

  it('starts no engine of a swarm that is done, where its run is repeated', async () => {
    const program = await ground.start()
    const id = await checkedDraft(program, ['m1', 'm2', 'm3'], 3)
    expect((await ran(program, id)).setup.state).toBe('done')
    const told: string[] = []
    const shell = async (script: string): Promise<string> => {
      told.push(script)
      return 'service sysv\n'
    }
    Object.assign(machine('m3'), { lonely: true, shell })
    expect((await ran(program, id)).operation.error?.hint).toMatch(/^Start Docker again on m3/)
    expect(told).toEqual([])
  })
})

it('counts the nodes that are ready, and names those that are not', () => {
  const node = (hostname: string, state: 'ready' | 'down' = 'ready') => ({ hostname, state })
  expect(readyText([node('a'), node('b')])).toBe('All 2 nodes are ready')
  expect(readyText([node('a'), node('b', 'down')])).toBe('1 of 2 nodes are ready, b is not')
  const away = ['b', 'c', 'd', 'e', 'f'].map((name) => node(name, 'down'))
  expect(readyText([node('a'), ...away])).toBe('1 of 6 nodes are ready, b, c, d and 2 more are not')
})
