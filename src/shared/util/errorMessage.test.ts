import { expect, it } from 'vitest'
import { errorMessage } from './errorMessage.ts'

it.each([
  [new TypeError('No space left.'), 'No space left.'],
  ['refused', 'refused'],
  [undefined, 'undefined'],
])('returns the message of %s', (error, message) => {
  expect(errorMessage(error)).toBe(message)
})
