import { expect, test } from 'vitest'
import { sampleService, sampleTask } from '#testing/state/samples.ts'
import { explainTaskFailure } from './taskProblems.ts'

test('quotes an unknown start error only once', () => {
  const cause = 'the runtime reported an unknown problem'
  const task = sampleTask({ state: 'failed', error: `starting container failed: ${cause}` })
  expect(explainTaskFailure(task, sampleService({}), new Map())).toBe(`the container cannot start: ${cause}`)
})
