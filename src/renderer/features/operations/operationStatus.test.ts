import { expect, test } from 'vitest'
import type { Operation } from '#shared/state/operation.ts'
import { sampleOperation } from '#testing/shared/samples.ts'
import {
  selectTrayOperations,
  operationStatus,
  getDeployedUrl,
  formatCurrentStep,
  getElapsedSeconds,
} from './operationStatus.ts'

const now = Date.parse('2026-01-01T12:00:00.000Z')
const ago = (seconds: number) => new Date(now - seconds * 1000).toISOString()
const operation = (id: string, overrides: Partial<Operation>): Operation =>
  sampleOperation({ id, startedAt: ago(60), ...overrides })
const ids = (operations: readonly Operation[]) => selectTrayOperations(operations, now).map((each) => each.id)

test('shows running operations first, oldest first, and then the latest result', () => {
  const failed = (id: string, seconds: number) =>
    operation(id, { state: 'failed', startedAt: ago(9000), endedAt: ago(seconds) })
  expect(
    ids([
      failed('earlier', 7200),
      failed('latest', 3600),
      operation('new', { startedAt: ago(1) }),
      operation('old', {}),
    ]),
  ).toEqual(['old', 'new', 'latest'])
})

test('shows a successful operation only briefly', () => {
  expect(ids([operation('a', { state: 'converged', endedAt: ago(5) })])).toEqual(['a'])
  expect(ids([operation('a', { state: 'converged', endedAt: ago(60) })])).toEqual([])
})

test('shows the latest operation for longer if it can be undone or has a URL', () => {
  const ended = { state: 'converged', endedAt: ago(60) } as const
  const undo = { kind: 'service.restart', service: 'web' } as const
  const links = 'Open http://10.0.0.2:8080 (node2)'
  expect(ids([operation('undo', { ...ended, undo })])).toEqual(['undo'])
  expect(ids([operation('open', { ...ended, links })])).toEqual(['open'])
  const later = operation('later', { ...ended, endedAt: ago(30) })
  expect(ids([operation('undo', { ...ended, undo }), later])).toEqual([])
  expect(ids([operation('undo', { ...ended, undo, endedAt: ago(180) })])).toEqual([])
})

test('hides a superseded operation at once', () => {
  expect(ids([operation('a', { state: 'paused', endedAt: ago(1), supersededBy: 'b' })])).toEqual([])
})

test('keeps the latest result if it failed, rolled back or paused', () => {
  const ended = (['failed', 'rolledBack', 'paused', 'superseded', 'detached'] as const).map((state) =>
    operation(state, { state, endedAt: ago(3600) }),
  )
  expect(ids(ended)).toEqual(['failed', 'rolledBack', 'paused'])
})

test('converged, rolled back, paused and failed have distinct statuses', () => {
  const states = ['converged', 'rolledBack', 'paused', 'failed'] as const
  expect(new Set(states.map((state) => operationStatus({ state }).status)).size).toBe(4)
})

test('the elapsed time stops when an operation finishes', () => {
  expect(getElapsedSeconds(operation('a', {}), now)).toBe(60)
  expect(getElapsedSeconds(operation('a', { endedAt: ago(50) }), now)).toBe(10)
})

test('shows the current step, unless there is a task count', () => {
  const steps = (['done', 'running', 'waiting'] as const).map((state) => ({ title: '', state, detail: '' }))
  expect(formatCurrentStep(operation('a', { steps }))).toBe('step 2 of 3')
  expect(formatCurrentStep(operation('a', { steps, progress: { done: 0, total: 2 } }))).toBeNull()
  expect(formatCurrentStep(operation('a', { steps, state: 'failed' }))).toBeNull()
  expect(formatCurrentStep(operation('a', {}))).toBeNull()
})

test('opens the first of three URLs without its comma', () => {
  const links = 'Open http://a.test, http://b.test and http://c.test'
  expect(getDeployedUrl({ state: 'converged', log: [], links })).toBe('http://a.test')
})
