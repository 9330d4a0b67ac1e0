// Follows several services until all have converged or one fails.
import { followService } from '../../core/actions/followService.ts'
import type { Follower, Sighting } from '../../core/actions/sighting.ts'
import { listed } from '../../core/actions/consequence.ts'

/** Stops waiting for a service if someone else changes or removes it. */
export function followAll(services: ReadonlyArray<{ readonly id: string; readonly name: string }>): Follower {
  const open = new Map(services.map((each) => [each, followService(each.id, false)]))
  const runs: string[] = []
  return {
    resume: () => {
      for (const follower of open.values()) follower.resume()
    },
    look: async (engine, nodes, signal) => {
      const log: string[] = []
      const waiting: string[] = []
      const total = services.length
      for (const [service, follower] of open) {
        const seen = await follower.look(engine, nodes, signal)
        log.push(...seen.log.map((line) => `${service.name}: ${line}`))
        if (seen.state === 'running') {
          waiting.push(`${service.name}: ${seen.detail}`)
          continue
        }
        open.delete(service)
        if (seen.state === 'converged') runs.push(service.name)
        else if (seen.state !== 'superseded') {
          return { ...seen, log, progress: progress(), detail: `${service.name}: ${seen.detail}` }
        }
      }
      // Each service has its own deadline.
      if (waiting.length > 0)
        return {
          state: 'running',
          progress: progress(),
          detail: listed(waiting, 2),
          log,
          timeoutMs: Infinity,
        }
      const detail =
        runs.length === 0
          ? 'Nothing is left to wait for'
          : `${listed(runs)} ${runs.length === 1 ? 'is' : 'are'} running`
      return { state: 'converged', progress: progress(), detail, log }

      function progress(): NonNullable<Sighting['progress']> {
        return { done: total - open.size, total }
      }
    },
  }
}
