// Docker keeps reporting 0 of 1 replicas for a run-once service that has finished.
import { describe, expect, it } from 'vitest'
import { withServices, withTasks } from '../feed/feedSnapshot.ts'
import { clusterHealth } from './health.ts'
import { sampleManager, sampleService, sampleState, sampleTask } from '#testing/state/samples.ts'

const migrate = sampleService({ running: 0, desired: 1, restart: 'on-failure' })
const at = (second: number) => ({ createdAt: `2026-01-31T10:00:0${second}Z` })
const failed = sampleTask({ id: 'first', state: 'failed', desiredState: 'shutdown', ...at(1) })
const done = sampleTask({ id: 'second', state: 'complete', desiredState: 'shutdown', ...at(2) })

/** The current time is a minute after the sample tasks, so that no task still counts as starting. */
const now = Date.parse('2026-01-31T10:01:00Z')

/** The state after the tasks have been polled twice. */
function evaluate(service: typeof migrate, tasks: readonly (typeof done)[]) {
  const empty = {
    state: sampleState({ nodes: [sampleManager('m1', true, true)] }),
    tasksOf: new Map(),
    exitsOf: new Map(),
  }
  const read = new Map([[service.id, tasks]])
  const once = withTasks(withServices(empty, [service], null, now), read, now).snapshot
  const { state } = withTasks(once, read, now).snapshot
  return {
    service: state.services.get(service.id),
    tasks: [...state.tasks.keys()],
    health: clusterHealth(state),
  }
}

describe('a service that runs once', () => {
  it('is complete and healthy once its task has completed, even after an earlier failure', () => {
    const { service, tasks, health } = evaluate(migrate, [done, failed])
    expect(service).toMatchObject({ health: 'complete', desired: 0, completed: 1, reason: null })
    expect(tasks).toEqual([])
    expect(health).toMatchObject({ overall: 'healthy', reasons: [], ongoing: [] })
  })

  it('is down if its last task failed', () => {
    const { service, health } = evaluate(migrate, [{ ...failed, ...at(3) }, done])
    expect(service).toMatchObject({ health: 'degraded', desired: 1 })
    expect(health.overall).toBe('critical')
  })

  it('is complete even if the early exit paused its update, unless the task predates the update', () => {
    const update = { state: 'paused', message: '', completedAt: null } as const
    const paused = (startedAt: string) => ({ ...migrate, update: { ...update, startedAt } })
    expect(evaluate(paused(at(1).createdAt), [done]).service?.health).toBe('complete')
    expect(evaluate(paused(at(3).createdAt), [done]).service?.health).toBe('paused')
  })

  it('is down between two tasks if its restart condition is `any`', () => {
    expect(evaluate({ ...migrate, restart: 'any' }, [done]).health.overall).toBe('critical')
  })
})
