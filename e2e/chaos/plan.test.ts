import { expect, test } from 'vitest'
import { actionKindNames, describeStep, planSteps } from './plan.ts'
import type { Step } from './step.ts'

function firstSteps(seed: number, count: number): Step[] {
  const steps = planSteps(seed, 'folder')
  return Array.from({ length: count }, () => steps.next().value)
}

test('a seed always gives the same steps, and another seed gives different ones', () => {
  const described = (seed: number): string[] => firstSteps(seed, 100).map(describeStep)
  expect(described(7)).toEqual(described(7))
  expect(described(7)).not.toEqual(described(8))
})

test.each([1, 2, 3])('seed %i reaches every kind of action within 30 steps', (seed) => {
  expect(new Set(firstSteps(seed, 30).map(({ kind }) => kind))).toEqual(new Set(actionKindNames))
})

test('failures are injected before or during actions, except for actions that opt out', () => {
  const failing = firstSteps(1, 200).filter(({ failure }) => failure !== null)
  expect(new Set(failing.map(({ failure }) => failure?.delayMs === null))).toEqual(new Set([true, false]))
  expect(failing.filter(({ action }) => action.withoutFailure)).toEqual([])
})
