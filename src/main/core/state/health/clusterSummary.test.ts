import { expect, test } from 'vitest'
import type { LinkState } from '#shared/model/connection.ts'
import { stabilizeConnectionState } from './clusterSummary.ts'

const error = { code: 'ssh.unreachable', message: '', hint: '', retryable: true } as const
const failed = (since: string, nextTryAt: string | null = since): LinkState => ({
  state: 'failed',
  since,
  lastLiveAt: null,
  nextTryAt,
  error,
})
const connecting: LinkState = { state: 'connecting', since: '2', step: 'Asks' }

test('failed retries are shown as one outage', () => {
  expect(stabilizeConnectionState(connecting, failed('1'))).toEqual(failed('1'))
  expect(stabilizeConnectionState(failed('3'), failed('1'))).toEqual({ ...failed('1'), nextTryAt: '3' })
})

test('a manual retry after a permanent failure is shown', () => {
  expect(stabilizeConnectionState(connecting, failed('1', null))).toEqual(connecting)
  expect(stabilizeConnectionState({ state: 'idle' }, failed('1'))).toEqual({ state: 'idle' })
})
