// A task: one attempt to run one replica.
import { z } from 'zod'

/** In lifecycle order. Every state after `running` is terminal. */
export const taskState = z.enum([
  'new',
  'allocated',
  'pending',
  'assigned',
  'accepted',
  'preparing',
  'ready',
  'starting',
  'running',
  'complete',
  'shutdown',
  'failed',
  'rejected',
  'remove',
  'orphaned',
])
export type TaskState = z.infer<typeof taskState>

/** A simplified task state for display. */
export const taskPhase = z.enum(['running', 'starting', 'stopping', 'pending', 'failed', 'complete', 'ended'])
export type TaskPhase = z.infer<typeof taskPhase>

export const task = z.object({
  id: z.string(),
  version: z.number().int(),
  /** For example `shop_search.3`, or `service.nodename` for a task of a global service. */
  name: z.string(),
  serviceId: z.string(),
  /** null for global services. */
  slot: z.number().int().nullable(),
  nodeId: z.string().nullable(),
  state: taskState,
  desiredState: taskState,
  phase: taskPhase,
  /** Status.Message, such as `started`. */
  message: z.string(),
  /**
   * Docker's Status.Err. Mount errors can contain the password of a network share, so Swarmdeck removes the
   * password from the text.
   */
  error: z.string().nullable(),
  /** If a health check stopped the task, the check's last result, such as `exit 7: connection refused`. */
  healthCheck: z.string().optional(),
  /** True if a health check stopped the task, and its log ends with a failed lookup of `tasks.SERVICE`. */
  cannotResolveReplicas: z.boolean().optional(),
  exitCode: z.number().int().nullable(),
  containerId: z.string().nullable(),
  image: z.string(),
  /** The task's writable volumes and host paths, and its constraints. Absent if it has no such mounts. */
  storage: z.object({ sources: z.array(z.string()), constraints: z.array(z.string()) }).optional(),
  /**
   * The number of known unexpected exits of earlier tasks in the same slot. For a global service, exits on
   * the same node are counted instead.
   */
  restarts: z.number().int(),
  /** When the current state began (Status.Timestamp). */
  since: z.string(),
  /** Null if the task never ran, or if its start was not observed. */
  startedAt: z.string().nullable(),
  createdAt: z.string(),
})
export type Task = z.infer<typeof task>

const notRunningStates: ReadonlySet<TaskState> = new Set([
  'new',
  'allocated',
  'pending',
  'shutdown',
  'remove',
  'orphaned',
])
/** True if the task's node went down while the task was active, so the container may still be running. */
export const mayStillRun = ({ phase, state }: Pick<Task, 'phase' | 'state'>): boolean =>
  phase === 'ended' && !notRunningStates.has(state)

/** Whether Swarm holds the task back, until the restart delay has passed or its predecessor has stopped. */
export const isHeldBack = ({ desiredState }: Pick<Task, 'desiredState'>): boolean => desiredState === 'ready'

/** Whether the task has a node but is held back. A timer's task stays so for hours, so charts and drains skip it. */
export const isWaitingOnNode = (task: Pick<Task, 'phase' | 'desiredState'>): boolean =>
  task.phase === 'starting' && isHeldBack(task)
