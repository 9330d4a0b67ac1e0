// A cluster that nobody reaches stands still in every list, however often it is tried.
import { expect, test } from 'vitest'
import type { LinkState } from '../../../../shared/model/connection.ts'
import { steadyLink } from './glance.ts'

const error = { code: 'ssh.unreachable', message: '', hint: '', retryable: true } as const
const failed = (since: string, nextTryAt: string | null = since): LinkState => ({
  state: 'failed',
  since,
  lastLiveAt: null,
  nextTryAt,
  error,
})
const connecting: LinkState = { state: 'connecting', since: '2', step: 'Asks' }

test('attempts that fail are one outage', () => {
  expect(steadyLink(connecting, failed('1'))).toEqual(failed('1'))
  expect(steadyLink(failed('3'), failed('1'))).toEqual({ ...failed('1'), nextTryAt: '3' })
})

test('an attempt that the user asks for after it had given up shows', () => {
  expect(steadyLink(connecting, failed('1', null))).toEqual(connecting)
  expect(steadyLink({ state: 'idle' }, failed('1'))).toEqual({ state: 'idle' })
})
