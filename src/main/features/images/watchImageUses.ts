// Periodically records which images are in use, because Swarm does not track when an image was last used.
import type { Log } from '../../core/deps.ts'
import type { Clusters } from '../../core/state/clusters.ts'
import { hasEnded } from '../../core/state/taskPhase.ts'
import { latestUses, type ImageUses } from '../../core/store/imageUses.ts'
import { startPeriodicJob } from '../../core/jobs/periodicJob.ts'

const everyMs = 10 * 60_000

/** Returns a function that stops watching. */
export function watchImageUses(parts: {
  readonly clusters: Pick<Clusters, 'picture'> & { all(): readonly { readonly id: string }[] }
  readonly uses: Pick<ImageUses, 'see'>
  readonly log: Log
}): () => void {
  const note = (): void => {
    const seenAt = new Date().toISOString()
    for (const { id } of parts.clusters.all()) {
      const picture = parts.clusters.picture(id)
      if (picture === null || picture.link.state !== 'connected' || picture.info === null) continue
      const tasks = [...picture.tasks.values()].filter(({ phase }) => !hasEnded(phase))
      const uses = tasks.map(({ serviceId, image }) => ({
        service: picture.services.get(serviceId)?.name ?? serviceId,
        image,
        seenAt,
      }))
      if (picture.partial === true)
        for (const { name, image, running } of picture.services.values())
          if (running > 0) uses.push({ service: name, image, seenAt })
      try {
        parts.uses.see(picture.info.swarmId, latestUses(uses))
      } catch (error) {
        parts.log('warn', 'Could not save a cluster’s image usage', { error: String(error) })
      }
    }
  }
  return startPeriodicJob({
    intervalMs: everyMs,
    log: parts.log,
    failureMessage: 'Image usage could not be recorded',
    run: note,
  })
}
