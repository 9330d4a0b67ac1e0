import { expect, it } from 'vitest'
import { explainOpenFileLimit } from './openFileLimit.ts'

it.each([
  ['accept4() failed (24: Too many open files)', true],
  ['Error: spawn EMFILE', true],
  ['open: too many open files in system', false],
  ['Reading Gemfile', false],
])('blames the task’s limit for “%s”: %s', (line, isLimit) => {
  expect(explainOpenFileLimit(['starting', line]) !== null).toBe(isLimit)
})
