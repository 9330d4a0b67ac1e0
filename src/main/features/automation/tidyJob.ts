// Each run of a job leaves a stopped container behind, because Docker's task history limit does not apply to jobs.
import { z } from 'zod'
import { askJson } from '../../core/docker/ask.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { list, parseRecord } from '../../core/docker/fields.ts'
import { dropContainer } from '../../core/containers/makeContainer.ts'

/** Kept on each node so that their logs remain available. */
const kept = 5
const containers = list(z.object({ Id: z.string(), Created: z.number() }))

/** Removes all but the newest stopped containers of a job on one node, and returns the number removed. */
export async function tidyJob(node: Engine, serviceId: string, signal: AbortSignal): Promise<number> {
  const about = 'the containers of earlier runs'
  const filters = { label: [`com.docker.swarm.service.id=${serviceId}`], status: ['exited'] }
  const raw = await askJson(
    node,
    { path: '/containers/json', query: { all: 'true', filters }, about },
    signal,
  )
  const old = parseRecord(containers, raw, about)
    .toSorted((a, b) => b.Created - a.Created)
    .slice(kept)
  for (const { Id } of old) await dropContainer(node, Id, signal)
  return old.length
}
