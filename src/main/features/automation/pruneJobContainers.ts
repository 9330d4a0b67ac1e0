// Each run of a job leaves a stopped container behind, because Docker's task history limit does not apply to jobs.
import { z } from 'zod'
import { requestJson } from '../../core/docker/readRequests.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { list, parseRecord } from '../../core/docker/fieldSchemas.ts'
import { removeContainer } from '../../core/containers/createContainer.ts'

/** The number of stopped containers to keep on each node, so that their logs remain available. */
const CONTAINERS_TO_KEEP = 5
const containers = list(z.object({ Id: z.string(), Created: z.number() }))

/** Removes all but the newest stopped containers of a job on one node, and returns the number removed. */
export async function pruneJobContainers(
  node: Engine,
  serviceId: string,
  signal: AbortSignal,
): Promise<number> {
  const about = 'the containers of earlier runs'
  const filters = { label: [`com.docker.swarm.service.id=${serviceId}`], status: ['exited'] }
  const raw = await requestJson(
    node,
    { path: '/containers/json', query: { all: 'true', filters }, about },
    signal,
  )
  const old = parseRecord(containers, raw, about)
    .toSorted((a, b) => b.Created - a.Created)
    .slice(CONTAINERS_TO_KEEP)
  for (const { Id } of old) await removeContainer(node, Id, signal)
  return old.length
}
