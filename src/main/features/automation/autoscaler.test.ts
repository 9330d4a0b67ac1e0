import { expect, it } from 'vitest'
import { simulateScaling, Autoscaler } from './autoscaler.ts'

const limits = { target: 60, min: 2, max: 12 }
const MINUTE_MS = 60_000

/** Returns the replica count after each sample. Samples are a minute apart. */
function run(percents: readonly number[], replicas = 4): number[] {
  const scaling = new Autoscaler()
  let current = replicas
  return percents.map(
    (percent, at) => (current = scaling.next(limits, { at: at * MINUTE_MS, percent, replicas: current })),
  )
}

it.each([
  [
    [62, 55, 65],
    [4, 4, 4],
  ],
  [[90], [6]],
  [
    [240, 240],
    [8, 12],
  ],
  [
    [30, 30, 30, 30, 30, 30],
    [4, 4, 4, 4, 4, 2],
  ],
  [
    [30, 30, 60, 30, 30, 30, 30, 30],
    [4, 4, 4, 4, 4, 4, 4, 2],
  ],
])('a load of %j percent with a target of 60 gives %j replicas', (percents, replicas) => {
  expect(run(percents)).toEqual(replicas)
})

it('brings the replica count back within the limits after the service was scaled manually', () => {
  expect(run([1], 1)).toEqual([2])
  expect(run([60], 20)).toEqual([12])
})

it('simulates scaling with the load spread over the simulated replicas', () => {
  const history = [120, 600, null, 600, 120].map((percent, at) => ({ at: at * MINUTE_MS, percent }))
  expect(simulateScaling(limits, history, 2)).toEqual([2, 6, 6, 10, 10])
})

it.each([4.9, 6])('waits five more minutes to scale down after a gap of %d minutes', (gap) => {
  const scaler = new Autoscaler()
  scaler.next(limits, { at: 0, percent: 60, replicas: 10 })
  const after = [0, 1, 2, 3, 4, 5].map((minutes) =>
    scaler.next(limits, { at: (gap + minutes) * MINUTE_MS, percent: 2, replicas: 10 }),
  )
  expect(after).toEqual([10, 10, 10, 10, 10, 2])
})

it('scales down in the preview of a history with few samples', () => {
  const history = [600, 60, 60].map((percent, at) => ({ at: at * 30 * MINUTE_MS, percent }))
  expect(simulateScaling(limits, history, 10)).toEqual([10, 2, 2])
})
