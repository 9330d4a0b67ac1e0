import { expect, it } from 'vitest'
import { stub } from '#testing/stub.ts'
import type { Problem } from './problem.ts'
import { summarizeProblem } from './summarizeProblem.ts'

it('names the affected services instead of their stack, and the cause', () => {
  const summary = summarizeProblem({
    id: 'node3',
    severity: 'critical',
    mutedUntil: null,
    problems: [stub<Problem>({ because: 'the server is off' })],
    affected: [
      { id: '1', name: 'shop_pinned', stack: 'shop', isDown: true },
      { id: '2', name: 'shop_web', stack: 'shop', isDown: false },
    ],
  })
  expect(summary).toBe('shop_pinned is down. shop_web is degraded. The server is off.')
})

it.each([
  ['job report failed', 'Job report failed.'],
  ['job is running 0 of 1 replica', 'job is running 0 of 1 replica.'],
])('capitalizes "%s" unless it starts with a name', (text, expected) => {
  const problems = [stub<Problem>({ because: '' }), stub<Problem>({ text })]
  expect(summarizeProblem({ id: 'a', severity: 'degraded', mutedUntil: null, problems, affected: [] })).toBe(
    expected,
  )
})
