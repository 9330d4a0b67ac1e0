import { expect, it } from 'vitest'
import { getStreamError } from './streamError.ts'

it.each([
  [{ errorDetail: { message: 'no space left' } }, 'no space left'],
  [{ error: 'old engines', errorDetail: null }, 'old engines'],
  [{ errorDetail: { code: 1, message: 'the detail' }, error: 'the short' }, 'the detail'],
  [{ status: 'Pulling' }, null],
  [null, null],
])('extracts from %j the error %s', (message, failure) => expect(getStreamError(message)).toBe(failure))
