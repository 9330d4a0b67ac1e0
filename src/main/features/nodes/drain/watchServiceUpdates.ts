// Watches several services until all have converged or one fails.
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import type { ProgressPoller, PollStatus } from '#core/actions/progressPoller.ts'
import { formatList } from '#core/actions/previewText.ts'

/** Stops waiting for a service if someone else changes or removes it. */
export function watchServiceUpdates(
  services: ReadonlyArray<{ readonly id: string; readonly name: string }>,
): ProgressPoller {
  const pending = new Map(services.map((each) => [each, watchServiceUpdate(each.id, false)]))
  const converged: string[] = []
  return {
    resume: () => {
      for (const follower of pending.values()) follower.resume()
    },
    poll: async (...context) => {
      const log: string[] = []
      const waiting: string[] = []
      const total = services.length
      for (const [service, follower] of pending) {
        const status = await follower.poll(...context)
        log.push(...status.log.map((line) => `${service.name}: ${line}`))
        if (status.state === 'running') {
          waiting.push(`${service.name}: ${status.detail}`)
          continue
        }
        pending.delete(service)
        if (status.state === 'converged') converged.push(service.name)
        else if (status.state !== 'superseded') {
          return { ...status, log, progress: progress(), detail: `${service.name}: ${status.detail}` }
        }
      }
      // No overall timeout is needed, because the watcher of each service has its own timeout.
      if (waiting.length > 0)
        return {
          state: 'running',
          progress: progress(),
          detail: formatList(waiting, 2),
          log,
          timeoutMs: Infinity,
        }
      const detail =
        converged.length === 0
          ? 'No services to wait for'
          : `${formatList(converged)} ${converged.length === 1 ? 'is' : 'are'} running`
      return { state: 'converged', progress: progress(), detail, log }

      function progress(): NonNullable<PollStatus['progress']> {
        return { done: total - pending.size, total }
      }
    },
  }
}
