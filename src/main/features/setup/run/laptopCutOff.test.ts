// This computer goes offline during a run, so all servers become unreachable at once and later return.
import { beforeAll, expect, it } from 'vitest'
import type { FakeMachines } from '../../../../testing/engine/fakeMachines.ts'
import { checkedDraft, playground, ran } from '../../../../testing/setup/programFixture.ts'
import { startFastClock } from '../../../../testing/fastClock.ts'

beforeAll(startFastClock)

const names = ['m1', 'm2', 'm3']

/**
 * The connection drops at write request number `at`, or from the start if it is 0. With `asked`, the request
 * never arrives. With `done`, it is applied but the response is lost.
 */
interface Cut {
  readonly at: number
  readonly when: 'asked' | 'done'
}

it('stops and resumes to the same result, regardless of when the connection drops', async () => {
  expect(await runCutOff({ at: 0, when: 'asked' })).toBe(true)
  for (let at = 1, cut = true; cut; at += 2) {
    // Run in parallel, because each case spends most of its time waiting to reconnect.
    const cuts = [at, at + 1].flatMap((n): Cut[] => [
      { at: n, when: 'asked' },
      { at: n, when: 'done' },
    ])
    cut = (await Promise.all(cuts.map(runCutOff))).every(Boolean)
  }
}, 240_000)

/** @returns whether the run got far enough to trigger the outage */
async function runCutOff(cut: Cut): Promise<boolean> {
  const place = `${cut.when} ${cut.at}`
  const { machines, start } = await playground(names.length)
  const program = await start()
  const id = await checkedDraft(program, names, 2)
  const isCut = cutLink(machines, cut)
  const { operation, setup } = await ran(program, id)
  if (!isCut()) return false
  expect([place, operation.state, setup.state]).toEqual([place, 'failed', 'stopped'])
  plugIn(machines)
  const after = await ran(program, id)
  const unfinished = after.operation.steps.filter(({ state }) => state !== 'done')
  expect([place, after.setup.state, unfinished]).toEqual([place, 'done', []])
  expect([place, machines.picture('m1')]).toEqual([
    place,
    { nodes: ['m1 manager', 'm2 manager', 'm3 worker'], networks: [], services: [] },
  ])
  expect(program.clusters.all()).toHaveLength(1)
  return true
}

/** @returns a function that reports whether the outage has started */
function cutLink(machines: FakeMachines, { at, when }: Cut): () => boolean {
  let changes = 0
  const silence = (): void => machines.machines.forEach((machine) => void (machine.dead = true))
  if (at === 0) silence()
  machines.onRequest = (request) => {
    const [name = '', method, path = ''] = request.split(' ')
    if (method === 'GET' || path.includes('/exec')) return
    changes += 1
    if (changes !== at) return
    if (when === 'asked') return silence()
    machines.machine(name).fault = { path: /^/, response: { disconnect: true }, after: true }
    // Disconnect after this request and before the next one.
    queueMicrotask(silence)
  }
  return () => changes >= at
}

function plugIn(machines: FakeMachines): void {
  machines.onRequest = () => {}
  machines.machines.forEach((machine) => void (machine.dead = false))
}
