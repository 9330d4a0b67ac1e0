// The texts are those of earlier releases. describeInterruptedRecovery.test.ts covers the recovery steps.
import { expect, test } from 'vitest'
import { isBeforeTurn } from './deployTurn.ts'
import { blamesService, getStepMachine, isStepOfService } from './legacyText.ts'
import type { OperationStep, StepFacts } from './operation.ts'

const step = (title: string, facts?: StepFacts): OperationStep => ({
  title,
  state: 'waiting',
  detail: '',
  facts,
})

test('recognizes a queued deploy', () => {
  expect(isBeforeTurn({ steps: [step('Plan again')] })).toBe(true)
  expect(isBeforeTurn({ steps: [step('Reworded', { isReplan: true })] })).toBe(true)
  expect(isBeforeTurn({ steps: [step('Update shop_web')] })).toBe(false)
})

test('finds the services of a step', () => {
  const check = { ...step('Check unchanged services'), detail: 'shop_db: The update is paused' }
  expect(isStepOfService(step('Update shop_web'), 'shop_web')).toBe(true)
  expect(isStepOfService(check, 'shop_db')).toBe(true)
  expect(isStepOfService({ ...check, facts: { services: ['shop_web'] } }, 'shop_db')).toBe(false)
})

test('finds the services of a failed deploy', () => {
  const because = 'shop_db failed. The update is paused'
  expect(blamesService({ because }, 'shop_db')).toBe(true)
  expect(blamesService({ because, services: ['shop_web'] }, 'shop_db')).toBe(false)
})

test('finds the server of a setup step', () => {
  const names = new Map(Object.entries({ a: 'fra-1', b: 'fra-10' }))
  expect(getStepMachine(step('Join fra-10 as a worker'), names)).toBe('b')
  expect(getStepMachine(step('Create the swarm on fra-1'), names)).toBe('a')
  expect(getStepMachine(step('Create the swarm on fra-1', { machineId: null }), names)).toBeNull()
})
