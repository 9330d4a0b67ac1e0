// Node failure simulations and single points of failure.
import { z } from 'zod'
import { action } from '../actions/index.ts'

/** A reason why a service or the whole swarm depends on a single node, and how to fix it. */
export const failureCause = z.object({
  kind: z.enum([
    'managers',
    'onlyNode',
    'volume',
    'constraint',
    'hostPort',
    'room',
    'image',
    'plugin',
    'maxPerNode',
    'restart',
    'sameNode',
    'oneReplica',
    'database',
  ]),
  /** A sentence, such as `Only node4 meets node.labels.disk==ssd.` */
  text: z.string(),
  /** The fix, such as `Add the label disk=ssd to a second node.` */
  remedy: z.string(),
  /** An action that applies the fix, and its button label. */
  action: z.object({ label: z.string(), action }).nullable(),
})
export type FailureCause = z.infer<typeof failureCause>

const idAndName = z.object({ id: z.string(), name: z.string() })

export const singlePoint = z.object({
  /** The affected service. Null if all services are affected. */
  service: idAndName.nullable(),
  /** A failure of any one of these nodes causes the outage. */
  nodes: z.array(idAndName),
  /** `down` lasts until the node recovers. `interrupted` lasts until Docker reschedules the service. */
  outcome: z.enum(['down', 'interrupted']),
  /** A clause, such as `auth_db runs on node4 only`. */
  text: z.string(),
  /** What the failure would mean, in a sentence. */
  effect: z.string(),
  /** The contributing causes, most important first. */
  causes: z.array(failureCause),
})
export type SinglePoint = z.infer<typeof singlePoint>

export const nodeFailure = z.object({
  node: idAndName,
  /** True if the managers would lose their majority. Without a quorum, no tasks are rescheduled. */
  quorumLost: z.boolean(),
  /** Names of services that would have no running tasks, or no file server, until the node recovers. */
  down: z.array(z.string()),
  /** Names of services that would have no running tasks until Docker reschedules them on another node. */
  interrupted: z.array(z.string()),
  /** Services that keep running with fewer replicas. */
  reduced: z.array(z.object({ name: z.string(), running: z.number().int(), desired: z.number().int() })),
  /** Volumes and host paths on the node's own disk. `only` is true if the service runs on no other node. */
  data: z.array(z.object({ service: z.string(), source: z.string(), only: z.boolean() })),
  /** The simulation results as display text, most severe first. */
  findings: z.array(
    z.object({
      tone: z.enum(['ok', 'idle', 'warn', 'bad']),
      text: z.string(),
      detail: z.string(),
      remedies: z.array(z.string()),
      action: failureCause.shape.action,
      service: idAndName.nullable(),
    }),
  ),
})
export type NodeFailure = z.infer<typeof nodeFailure>
export type FailureFinding = NodeFailure['findings'][number]
