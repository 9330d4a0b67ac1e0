import { expect, it } from 'vitest'
import { stub } from '../../../../testing/stub.ts'
import { runSteps, type Step } from '../../../core/actions/steps.ts'
import { withConversionCheck } from './withConversionCheck.ts'

it.each([
  { failing: 'record', isWithdrawn: true },
  { failing: 'down', isWithdrawn: false },
])('withdraws the return to Compose if "$failing" fails: $isWithdrawn', async ({ failing, isWithdrawn }) => {
  const { signal } = new AbortController()
  let hasRecorded = false
  const steps = ['record', 'down'].map((title): Step => ({
    title,
    async *run() {
      yield { detail: '' }
      if (title === failing) throw new Error('The connection was lost.')
      hasRecorded = true
      return { state: 'done', detail: '' }
    },
  }))
  const updates = runSteps(steps, { done: () => '', describeState: () => '' }, stub({}), signal)
  const undos: unknown[] = []

  await expect(async () => {
    for await (const { undo } of withConversionCheck(updates, stub({ mayBeDown: () => hasRecorded }), signal))
      undos.push(undo)
  }).rejects.toThrow('A step failed')

  expect(undos.includes(null)).toBe(isWithdrawn)
})
