// Each run of a job leaves a stopped container: the engine's limit of task history does not count them.
import { z } from 'zod'
import { askJson } from '../../core/docker/ask.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { list, parseRecord } from '../../core/docker/fields.ts'
import { dropContainer } from '../../core/containers/makeContainer.ts'

/** On each node, for their logs. */
const kept = 5
const containers = list(z.object({ Id: z.string(), Created: z.number() }))

/** GET /containers/json and DELETE on one node: removes the job's stopped containers but the newest. @returns how many */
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
