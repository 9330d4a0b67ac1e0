import { expect, test } from 'vitest'
import type { Alert } from '#shared/state/alert.ts'
import { stub } from '#testing/stub.ts'
import { isOpenOnlyOnHost } from './mergeAlerts.ts'

test('a problem that has ended here returns only if the host keeps reporting it', () => {
  const remote = stub<Alert>({ endedAt: null, isHostFailure: false })
  const local = stub<Alert>({ endedAt: new Date(0).toISOString() })
  expect(isOpenOnlyOnHost({ row: remote, remote, local }, 10_000)).toBe(false)
  expect(isOpenOnlyOnHost({ row: remote, remote, local }, 120_000)).toBe(true)
  expect(isOpenOnlyOnHost({ row: remote, remote }, 10_000)).toBe(true)
})
