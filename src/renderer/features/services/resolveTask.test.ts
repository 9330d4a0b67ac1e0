import { expect, test } from 'vitest'
import { sampleTask } from '#testing/shared/samples.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { resolveTask } from './resolveTask.ts'

const task = (id: string, overrides: Partial<Task>): Task =>
  sampleTask({ id, slot: 1, createdAt: '2026-01-01T00:00:00Z', ...overrides })

test('resolves a slot to its current task, and an ID to that exact task', () => {
  const before = task('before', { phase: 'failed' })
  const current = task('now', { createdAt: '2026-01-02T00:00:00Z' })
  const next = task('next', { createdAt: '2026-01-03T00:00:00Z', phase: 'starting' })
  const other = task('other', { slot: 2, phase: 'failed' })
  const all = [before, current, next, other]
  expect(resolveTask(all, '1')).toBe(current)
  expect(resolveTask(all, 'before')).toBe(before)
  expect(resolveTask(all, '2')).toBe(other)
  expect(resolveTask(all, '3')).toBeNull()
})

test('resolves the task of a global service by node', () => {
  const first = task('here', { slot: null, nodeId: 'n1' })
  const second = task('there', { slot: null, nodeId: 'n2' })
  expect(resolveTask([first, second], 'n2')).toBe(second)
})
