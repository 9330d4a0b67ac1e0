// Periodically records which images are in use, because Swarm does not track when an image was last used.
import type { Log } from '#core/deps.ts'
import type { Clusters } from '#core/state/clusters.ts'
import { hasEnded } from '#core/state/taskPhase.ts'
import { latestUses, type ImageUses } from '#core/store/imageUsageStore.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'

const INTERVAL_MS = 10 * 60_000

/** Returns a function that stops the recording. */
export function recordImageUsage(deps: {
  readonly clusters: Pick<Clusters, 'snapshot'> & { all(): readonly { readonly id: string }[] }
  readonly uses: Pick<ImageUses, 'record'>
  readonly log: Log
}): () => void {
  const recordUses = (): void => {
    const seenAt = new Date().toISOString()
    for (const { id } of deps.clusters.all()) {
      const state = deps.clusters.snapshot(id)
      if (state === null || state.link.state !== 'connected' || state.info === null) continue
      const tasks = [...state.tasks.values()].filter(({ phase }) => !hasEnded(phase))
      const uses = tasks.map(({ serviceId, image }) => ({
        service: state.services.get(serviceId)?.name ?? serviceId,
        image,
        seenAt,
      }))
      if (state.partial === true)
        for (const { name, image, running } of state.services.values())
          if (running > 0) uses.push({ service: name, image, seenAt })
      try {
        deps.uses.record(state.info.swarmId, latestUses(uses))
      } catch (error) {
        deps.log('warn', 'Could not save a cluster’s image usage', { error: String(error) })
      }
    }
  }
  return startPeriodicJob({
    intervalMs: INTERVAL_MS,
    log: deps.log,
    failureMessage: 'Image usage could not be recorded',
    run: recordUses,
  })
}
