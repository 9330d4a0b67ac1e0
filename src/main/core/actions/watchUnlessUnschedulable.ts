// Docker waits for a suitable node forever, which must not hold back the steps that wait for the service.
import { DEFAULT_STOP_GRACE_MS, isUpdateInProgress } from '#shared/model/swarm/service.ts'
import type { ProgressPoller } from './progressPoller.ts'
import { watchServiceUpdate, type WatchOptions } from './watchServiceUpdate.ts'

/** Like `watchServiceUpdate`, but fails once Docker has reported for `timeoutMs` that a task fits on no node. */
export function watchUnlessUnschedulable(
  id: string,
  rollback: boolean,
  options: WatchOptions & Required<Pick<WatchOptions, 'read'>>,
  timeoutMs: number,
): ProgressPoller {
  let deadline: number | null = null
  let pendingId: string | undefined
  const poller = watchServiceUpdate(id, rollback, {
    ...options,
    read: async (...request) => {
      const reading = await options.read(...request)
      const pending = reading?.tasks.filter(
        ({ phase, error }) => phase === 'pending' && error?.includes('no suitable node'),
      )
      if (pending?.some((task) => task.id === pendingId) !== true) deadline = null
      if (reading && deadline === null && pending?.[0]) {
        pendingId = pending[0].id
        // During an update, a new task may only be waiting for the old task's port or resources.
        const { update, stopGraceMs = DEFAULT_STOP_GRACE_MS } = reading.service
        deadline = Date.now() + timeoutMs + (isUpdateInProgress(update.state) ? stopGraceMs : 0)
      }
      return reading
    },
  })
  return {
    ...poller,
    poll: async (...request) => {
      const status = await poller.poll(...request)
      return status.state === 'running' && Date.now() >= (deadline ?? Infinity)
        ? { ...status, state: 'failed', detail: status.detail.replace(/^Waiting: /, '') }
        : status
    },
  }
}
