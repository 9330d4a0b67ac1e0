// Streams the images of all nodes, with an update after each node responds.
import { z } from 'zod'
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import type { ImageInventory } from '#shared/model/containers/image.ts'
import { imageOf } from '#shared/services/dockerSpec.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { Engine } from '#core/docker/engine.ts'
import { parseRecord, text } from '#core/docker/fieldSchemas.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { collectFromServices } from '#core/state/read/rawServices.ts'
import { hasEnded } from '#core/state/taskPhase.ts'
import { queryNodes, type NodeQueryResults } from '../nodes/index.ts'
import { volumeMounts } from '../storage/index.ts'
import { groupImages, type ImageUsageContext, type ServiceVersions } from './groupImages.ts'
import { latestUses, type ImageUse } from '#core/store/imageUsageStore.ts'
import { readNodeContents, type NodeContents } from './nodeDiskUsage.ts'

export interface ReadImagesDeps {
  /** The Docker client of a manager node. */
  readonly engine: Engine
  readonly state: ClusterState
  readonly tools: Pick<ActionTools, 'nodeHost' | 'imageUses' | 'logins' | 'keptImages'>
  /** Set if the user selected the images. Otherwise, nothing could delete the builds of a removed stack. */
  readonly ignoresRemovedStacks?: boolean
}

/**
 * The timeouts are long because Docker is slow on a full disk, and it scans every file to measure a volume.
 */
const TIMEOUT_MS = 60_000
const VOLUME_SCAN_TIMEOUT_MS = 180_000

/**
 * Yields the image inventory immediately, and again after each node responds. Throws only if the manager
 * cannot be read. `only` lists the IDs of the nodes to read. If it is null, all nodes are read.
 */
export async function* readImages(
  deps: ReadImagesDeps,
  { sized, only = null }: { readonly sized: boolean; readonly only?: readonly string[] | null },
  signal: AbortSignal,
): AsyncGenerator<ImageInventory> {
  const { engine, state, tools } = deps
  const swarmId = state.info?.swarmId ?? ''
  const serviceDetails = await collectFromServices(
    engine,
    (raw) => ({ versions: versionsOf(raw), mounts: volumeMounts(raw) }),
    signal,
  )
  const services = serviceDetails.map(({ versions }) => versions)
  const liveStacks = new Set([...state.services.values()].map(({ stack }) => stack))
  const kept = (await tools.keptImages(signal)).filter(
    ({ stack }) => !deps.ignoresRemovedStacks || liveStacks.has(stack),
  )
  const mounted = new Set(serviceDetails.flatMap(({ mounts }) => mounts.map(({ volume }) => volume)))
  const nameOf = (id: string): string => state.services.get(id)?.name ?? id
  const names = { service: (id: string) => state.services.get(id), nodeName: hostnameIn(state) }
  const query = {
    nodes: [...state.nodes.values()].filter(({ id }) => only === null || only.includes(id)),
    tools,
    subject: 'the images',
    timeoutMs: sized ? VOLUME_SCAN_TIMEOUT_MS : TIMEOUT_MS,
    query: (nodeEngine: Engine, { id }: { readonly id: string }, deadline: AbortSignal) =>
      readNodeContents({ engine: nodeEngine, id }, { engine, names, logins: tools.logins }, sized, deadline),
  }
  const recorded = new Set<NodeContents>()
  const recordUses = ({ found }: NodeQueryResults<NodeContents>): void => {
    const fresh = found.map(({ answer: contents }) => contents).filter((contents) => !recorded.has(contents))
    for (const contents of fresh) recorded.add(contents)
    tools.imageUses.record(swarmId, latestUses(fresh.flatMap((each) => usesIn(each, nameOf))))
  }
  for await (const results of queryNodes(query, signal)) {
    recordUses(results)
    const uses = tools.imageUses.list(swarmId)
    const context: ImageUsageContext = { services, kept, mounted, liveStacks, uses }
    yield {
      ...groupImages(results.found, context),
      nodes: [...results.readings],
      sized,
      asOf: new Date().toISOString(),
      ended: results.ended,
    }
  }
}

const hostnameIn =
  (state: ClusterState) =>
  (id: string): string | undefined =>
    state.nodes.get(id)?.hostname

/**
 * Lists when each image was last used, based on tasks and exited containers. Tasks alone are not enough,
 * because Swarm may already have deleted the task of an exited container.
 */
const usesIn = (
  { tasks, containers, endedAt }: NodeContents,
  nameOf: (serviceId: string) => string,
): ImageUse[] => [
  ...tasks.map(({ serviceId, image, phase, since }) => ({
    service: nameOf(serviceId),
    image,
    seenAt: hasEnded(phase) ? since : new Date().toISOString(),
  })),
  ...containers.flatMap(({ id, service, image }) => {
    const seenAt = endedAt.get(id)
    return service === null || seenAt === undefined ? [] : [{ service, image, seenAt }]
  }),
]

const specRecord = z.object({
  Name: text,
  Labels: z.record(z.string(), z.string()).nullish(),
  TaskTemplate: z.object({ ContainerSpec: z.object({ Image: text }).nullish() }).nullish(),
})
const serviceRecord = z.object({ Spec: specRecord, PreviousSpec: specRecord.nullish() })

function versionsOf(raw: unknown): ServiceVersions {
  const { Spec, PreviousSpec } = parseRecord(serviceRecord, raw, 'a service')
  return {
    name: Spec.Name,
    current: imageOf(Spec),
    previous: PreviousSpec ? imageOf(PreviousSpec) : null,
    earlier: readAppRecord(Spec.Labels ?? {})?.versions.map(({ image }) => image) ?? [],
  }
}
