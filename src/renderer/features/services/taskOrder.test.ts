import { describe, expect, it } from 'vitest'
import type { Task } from '#shared/model/swarm/task.ts'
import { task } from '#testing/renderer/apiFixtures.ts'
import { findReplacedTasks, taskRank } from './taskOrder.ts'
import { explainTaskState } from '#ui/status/explainTaskState.ts'

const at = (minute: number) => `2026-01-01T10:${String(minute).padStart(2, '0')}:00.000Z`
const attempt = (id: string, slot: number | null, phase: Task['phase'], minute: number, nodeId = 'n1') =>
  task({
    id,
    slot,
    phase,
    state: phase === 'ended' ? 'shutdown' : 'running',
    nodeId,
    createdAt: at(minute),
    since: at(minute),
  })

describe('findReplacedTasks', () => {
  it('finds stopped tasks that have a successor in their slot', () => {
    const tasks = [
      attempt('old', 1, 'failed', 1),
      attempt('new', 1, 'running', 2),
      attempt('other', 2, 'running', 0),
    ]
    expect(findReplacedTasks(tasks)).toEqual(new Set(['old']))
  })
  it('treats a stopped task as current if no task has replaced it', () => {
    expect(findReplacedTasks([attempt('first', 1, 'failed', 1), attempt('last', 1, 'failed', 2)])).toEqual(
      new Set(['first']),
    )
  })
  it('treats a task on a down node as current, even if it was replaced', () => {
    const lost = { ...attempt('lost', 1, 'ended', 1), state: 'running' } as const
    expect(findReplacedTasks([lost, attempt('new', 1, 'running', 2)]).size).toBe(0)
    expect(explainTaskState(lost)).toBe('May still be running: its node is down')
  })
  it('groups the tasks of a global service by node', () => {
    const tasks = [attempt('a', null, 'ended', 1, 'n1'), attempt('b', null, 'running', 2, 'n2')]
    expect(findReplacedTasks(tasks).size).toBe(0)
  })
})

describe('the order of tasks', () => {
  it('puts tasks that need attention first, and replaced tasks last with the newest on top', () => {
    const tasks = [
      attempt('running', 1, 'running', 5),
      attempt('older', 1, 'ended', 1),
      attempt('newer', 1, 'failed', 2),
      attempt('pending', 2, 'pending', 5),
    ]
    const past = findReplacedTasks(tasks)
    const ordered = [...tasks].sort((a, b) => taskRank(a, past) - taskRank(b, past))
    expect(ordered.map((each) => each.id)).toEqual(['pending', 'running', 'newer', 'older'])
  })
})

describe('taskReason', () => {
  const ended = { error: null, exitCode: null, message: '', phase: 'failed', state: 'failed' } as const
  it('returns Docker’s error, adding the exit code if it is missing', () => {
    expect(explainTaskState({ ...ended, error: 'task: non-zero exit (137)', exitCode: 137 })).toBe(
      'task: non-zero exit (137)',
    )
    expect(explainTaskState({ ...ended, error: 'OOM', exitCode: 137 })).toBe('Exit 137: OOM')
  })
  it('returns null for a running task', () => {
    expect(explainTaskState({ ...ended, phase: 'running', message: 'started', exitCode: 0 })).toBeNull()
  })
})
