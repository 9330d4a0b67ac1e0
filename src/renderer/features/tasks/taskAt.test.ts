import { expect, test } from 'vitest'
import { sampleTask } from '../../../testing/shared/samples.ts'
import type { Task } from '../../../shared/model/task.ts'
import { taskAt } from './taskAt.ts'

const task = (id: string, more: Partial<Task>): Task =>
  sampleTask({ id, slot: 1, createdAt: '2026-01-01T00:00:00Z', ...more })

test('resolves a slot to its current task, and an ID to that exact task', () => {
  const before = task('before', { phase: 'failed' })
  const now = task('now', { createdAt: '2026-01-02T00:00:00Z' })
  const next = task('next', { createdAt: '2026-01-03T00:00:00Z', phase: 'starting' })
  const other = task('other', { slot: 2, phase: 'failed' })
  const all = [before, now, next, other]
  expect(taskAt(all, '1')).toBe(now)
  expect(taskAt(all, 'before')).toBe(before)
  expect(taskAt(all, '2')).toBe(other)
  expect(taskAt(all, '3')).toBeNull()
})

test('resolves the task of a global service by node', () => {
  const here = task('here', { slot: null, nodeId: 'n1' })
  const there = task('there', { slot: null, nodeId: 'n2' })
  expect(taskAt([here, there], 'n2')).toBe(there)
})
