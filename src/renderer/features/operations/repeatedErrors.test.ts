import { expect, test } from 'vitest'
import { withoutShownError } from './repeatedErrors.ts'

test.each([
  ['“Nightly” failed: S3 is down. Backed up 0 of 2 items.', '“Nightly” failed. Backed up 0 of 2 items.'],
  ['S3 is down. The backup will be retried.', 'The backup will be retried.'],
  ['“Hourly” failed: The disk is full.', '“Hourly” failed: The disk is full.'],
  ['down', 'down'],
])('removes only the error that is shown elsewhere: %s', (text, rest) => {
  expect(withoutShownError(text, 'S3 is down. Its backups are listed as last seen.')).toBe(rest)
})
