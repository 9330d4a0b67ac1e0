// Streams the images of all nodes, with an update after each node responds.
import { z } from 'zod'
import { recordIn } from '../../../shared/apps/appRecord.ts'
import type { ImagesReading } from '../../../shared/model/image.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { parseRecord, text } from '../../core/docker/fields.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { fromServices } from '../../core/state/read/rawServices.ts'
import { hasEnded } from '../../core/state/taskPhase.ts'
import { askNodes, type NodeAnswers } from '../nodes/index.ts'
import { volumeMounts } from '../storage/index.ts'
import { groupImages, type ImageScene, type ServiceVersions } from './groupImages.ts'
import { latestUses, type ImageUse } from '../../core/store/imageUses.ts'
import { nodeContents, type NodeContents } from './nodeContents.ts'

export interface ReadImagesParts {
  /** The manager. */
  readonly engine: Engine
  readonly state: ClusterState
  readonly tools: Pick<ActionTools, 'nodeHost' | 'imageUses'>
}

/** These are generous because full disks are slow, and measuring volumes scans every file. */
const patienceMs = 60_000
const countingMs = 180_000

/**
 * Yields immediately, then after each node. Throws only if the manager cannot be read.
 * @param only node IDs, or null for all nodes
 */
export async function* readImages(
  parts: ReadImagesParts,
  { sized, only = null }: { readonly sized: boolean; readonly only?: readonly string[] | null },
  signal: AbortSignal,
): AsyncGenerator<ImagesReading> {
  const { engine, state, tools } = parts
  const swarmId = state.info?.swarmId ?? ''
  const read = await fromServices(
    engine,
    (raw) => ({ versions: versionsOf(raw), mounts: volumeMounts(raw) }),
    signal,
  )
  const services = read.map(({ versions }) => versions)
  const mounted = new Set(read.flatMap(({ mounts }) => mounts.map(({ volume }) => volume)))
  const nameOf = (id: string): string => state.services.get(id)?.name ?? id
  const names = { service: (id: string) => state.services.get(id), nodeName: hostnameIn(state) }
  const question = {
    nodes: [...state.nodes.values()].filter(({ id }) => only === null || only.includes(id)),
    tools,
    what: 'the images',
    patienceMs: sized ? countingMs : patienceMs,
    ask: (there: Engine, { id }: { readonly id: string }, limit: AbortSignal) =>
      nodeContents({ engine: there, id }, { engine, names }, sized, limit),
  }
  const noted = new Set<NodeContents>()
  const remember = ({ found }: NodeAnswers<NodeContents>): void => {
    const fresh = found.map(({ answer }) => answer).filter((answer) => !noted.has(answer))
    for (const answer of fresh) noted.add(answer)
    tools.imageUses.see(swarmId, latestUses(fresh.flatMap((each) => usesIn(each, nameOf))))
  }
  for await (const answers of askNodes(question, signal)) {
    remember(answers)
    const scene: ImageScene = { services, mounted, uses: tools.imageUses.of(swarmId) }
    yield {
      ...groupImages(answers.found, scene),
      nodes: [...answers.readings],
      sized,
      asOf: new Date().toISOString(),
      ended: answers.ended,
    }
  }
}

const hostnameIn =
  (state: ClusterState) =>
  (id: string): string | undefined =>
    state.nodes.get(id)?.hostname

/** An active task counts as a use now. Exited containers can show uses that the task history has dropped. */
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
  const imageOf = (spec: typeof Spec): string => spec.TaskTemplate?.ContainerSpec?.Image ?? ''
  return {
    name: Spec.Name,
    present: imageOf(Spec),
    previous: PreviousSpec ? imageOf(PreviousSpec) : null,
    earlier: recordIn(Spec.Labels ?? {})?.versions.map(({ image }) => image) ?? [],
  }
}
