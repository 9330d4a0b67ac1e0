// Finds the nodes that hold a service's current data: the nodes on which its tasks last ran.
import { z } from 'zod'
import type { Engine } from '#core/docker/engine.ts'
import { parseRecord, text } from '#core/docker/fieldSchemas.ts'
import { listTasks } from '#core/docker/api/services.ts'
import { mountsRecord, type Mounts } from '#core/state/records/mountsRecord.ts'

const taskRecord = z
  .object({
    ID: text,
    ServiceID: text,
    NodeID: text,
    Slot: z.number().nullish(),
    CreatedAt: text,
    DesiredState: text,
    Spec: z.object({ ContainerSpec: z.object({ Mounts: mountsRecord }).nullish() }).nullish(),
    Status: z
      .object({ State: text, Err: text, ContainerStatus: z.object({ ContainerID: text }).nullish() })
      .nullish(),
  })
  .transform((raw) => ({
    id: raw.ID,
    serviceId: raw.ServiceID,
    /** Empty until the task is scheduled. */
    nodeId: raw.NodeID,
    slot: raw.Slot ?? raw.NodeID,
    createdMs: Date.parse(raw.CreatedAt),
    shouldRun: raw.DesiredState === 'running' || raw.DesiredState === 'ready',
    state: raw.Status?.State ?? 'new',
    error: raw.Status?.Err ?? '',
    /** An empty string if Docker has not created the task's container yet. */
    containerId: raw.Status?.ContainerStatus?.ContainerID ?? '',
    mounts: raw.Spec?.ContainerSpec?.Mounts ?? [],
  }))
/** A task together with the mounts that it was created with. */
export type MountedTask = z.output<typeof taskRecord>

export interface DataLocation {
  /** The IDs of the nodes that hold the data. These nodes may be down or may have left the swarm. */
  readonly nodes: readonly string[]
  /** The mounts that were last in use; empty if that is not known. */
  readonly mounts: Mounts
  /** The newest task that has run. */
  readonly taskId?: string
  /** True if several nodes have the volume and it is unknown which copy is current. */
  readonly isAmbiguous?: boolean
}

export async function readMountedTasks(
  engine: Engine,
  filters: Readonly<Record<string, readonly string[]>>,
  signal: AbortSignal,
): Promise<MountedTask[]> {
  const raw = await listTasks(engine, signal, { filters })
  return raw.map((each) => parseRecord(taskRecord, each, 'a task'))
}

const STARTED_STATES = new Set(['starting', 'running', 'complete', 'shutdown', 'failed', 'orphaned'])
const hasRun = ({ state, containerId, error }: MountedTask): boolean =>
  STARTED_STATES.has(state) && containerId !== '' && !error.startsWith('starting container failed')

/**
 * Finds the nodes on which the service's tasks last ran. The result is unreliable for a service with 0
 * replicas, because scaling down deletes the newest tasks and can leave older tasks in the history.
 * @param tasks all tasks of one service
 * @returns null if no task is known to have run
 */
export function locateData(tasks: readonly MountedTask[]): DataLocation | null {
  const wantedSlots = new Set(tasks.filter(({ shouldRun }) => shouldRun).map(({ slot }) => slot))
  const oldestFirst = tasks
    .filter((task) => hasRun(task) && (wantedSlots.size === 0 || wantedSlots.has(task.slot)))
    .toSorted((a, b) => a.createdMs - b.createdMs)
  const newest = oldestFirst.at(-1)
  if (newest === undefined) return null
  const nodeBySlot = new Map(oldestFirst.map(({ slot, nodeId }) => [slot, nodeId]))
  return { nodes: [...new Set(nodeBySlot.values())], mounts: newest.mounts, taskId: newest.id }
}
