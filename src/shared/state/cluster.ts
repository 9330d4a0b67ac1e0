// Cluster-wide identity, live changes, health and statistics.
import { z } from 'zod'
import { withFixes } from '../fix.ts'
import { appErrorData } from '../errors.ts'
import { action } from '../actions/index.ts'
import { siteCause } from '../model/apps/app.ts'
import { findingKind } from './findingKinds.ts'
import { linkState } from '../model/connection.ts'
import { network } from '../model/swarm/network.ts'
import { swarmNode } from '../model/swarm/node.ts'
import { service } from '../model/swarm/service.ts'
import { task, taskPhase } from '../model/swarm/task.ts'

/** From GET /info and GET /swarm of the connected manager. */
export const clusterInfo = z.object({
  swarmId: z.string(),
  createdAt: z.string(),
  engineVersion: z.string(),
  apiVersion: z.string(),
  /** The node this connection talks to. */
  nodeId: z.string(),
  nodeName: z.string(),
  nodeAddress: z.string(),
  managers: z.number().int(),
  nodes: z.number().int(),
  operatingSystem: z.string(),
  autolock: z.boolean(),
  defaultAddressPool: z.array(z.string()),
  subnetSize: z.number().int(),
  dataPathPort: z.number().int(),
  taskHistory: z.number().int(),
  /** True if the swarm or the connected manager has a log driver other than Docker's default. */
  hasCustomLogDriver: z.boolean().optional(),
  /**
   * How many seconds the manager's clock is ahead of this computer's clock. 0 if the difference is
   * negligible.
   */
  clockAhead: z.number().int(),
})
export type ClusterInfo = z.infer<typeof clusterInfo>

/** A problem or an ongoing activity in a cluster. `link` is the object to open for details. */
export const healthReason = z.object({
  severity: z.enum(['degraded', 'critical']),
  kind: findingKind,
  /**
   * Identifies the affected object if `link` is null. For a network share, this is the share's server or volume. For
   * an incomplete deploy or a failed migration, it is the stack.
   */
  subject: z.string().optional(),
  /** The component that is failing. Set if `kind` is `siteDown` or `siteCertificate`. */
  cause: siteCause.optional(),
  /** A one-clause summary, such as how many of a service's replicas are running. */
  text: z.string(),
  /** The cause in plain language, if known. */
  because: z.string().nullable(),
  /** Docker's original message about the problem, if there is one. */
  evidence: z.string().nullable(),
  /** How to fix the problem, in one or two sentences. */
  remedy: z.string().nullable(),
  ...withFixes,
  /** A suggested action and its button label. */
  action: z.object({ label: z.string(), action }).nullable(),
  /** Another way to resolve the problem. */
  alternative: z.object({ label: z.string(), action }).optional(),
  /** Set if rejoining the server with the setup wizard can help. `address` is its new address, if known. */
  rejoin: z.object({ address: z.string().nullable() }).optional(),
  /** The name of the volume on whose page the user can fix the problem. */
  volume: z.string().optional(),
  /** The names of the services and nodes that the problem affects, apart from `link`. */
  services: z.array(z.string()).optional(),
  nodes: z.array(z.string()).optional(),
  link: z.object({ kind: z.enum(['node', 'service']), id: z.string(), name: z.string() }).nullable(),
})
export type HealthReason = z.infer<typeof healthReason>

export const clusterHealth = z.object({
  /**
   * - `critical`: quorum is lost, a node is down or isolated, a website is down, or a service is crash
   *   looping or has no running tasks.
   * - `degraded`: there is a less serious problem, such as a service with fewer running tasks than desired.
   */
  overall: z.enum(['healthy', 'degraded', 'critical']),
  reasons: z.array(healthReason),
  /** Intentional, temporary activity such as updates and drains. Does not affect `overall`. */
  ongoing: z.array(healthReason),
  quorum: z.object({ managers: z.number().int(), reachable: z.number().int(), needed: z.number().int() }),
  /** The timestamp of the cluster state that was evaluated. */
  asOf: z.iso.datetime(),
})
export type ClusterHealth = z.infer<typeof clusterHealth>

export const clusterStatistics = z.object({
  nodes: z.object({
    total: z.number().int(),
    ready: z.number().int(),
    down: z.number().int(),
    managers: z.number().int(),
    workers: z.number().int(),
    active: z.number().int(),
    paused: z.number().int(),
    drained: z.number().int(),
  }),
  services: z.object({
    total: z.number().int(),
    replicated: z.number().int(),
    global: z.number().int(),
    jobs: z.number().int(),
  }),
  replicas: z.object({ desired: z.number().int(), running: z.number().int() }),
  /** Counts by Docker task state. States with no tasks are omitted. */
  tasks: z.object({ total: z.number().int(), byState: z.record(z.string(), z.number().int()) }),
  stacks: z.number().int(),
  networks: z.number().int(),
  nanoCpus: z.number(),
  memoryBytes: z.number(),
  asOf: z.iso.datetime(),
})
export type ClusterStatistics = z.infer<typeof clusterStatistics>

/**
 * An incremental update to a cluster's state. `reset` is true on the first update and after a reconnect. The
 * client must then discard all earlier state. While `link.state` is not `connected`, the UI marks the data as
 * out of date.
 */
export const clusterChange = z.object({
  reset: z.boolean(),
  /** True once the first full sync since the last reset is complete. */
  synced: z.boolean(),
  asOf: z.iso.datetime().nullable(),
  link: linkState.optional(),
  /**
   * Set if the connection works but the swarm cannot be read: the node is a worker, is not in a swarm, is
   * locked, or has lost quorum.
   */
  problem: appErrorData.nullable().optional(),
  info: clusterInfo.optional(),
  health: clusterHealth.optional(),
  nodes: z.array(swarmNode).optional(),
  services: z.array(service).optional(),
  tasks: z.array(task).optional(),
  networks: z.array(network).optional(),
  removed: z
    .object({
      nodes: z.array(z.string()),
      services: z.array(z.string()),
      tasks: z.array(z.string()),
      networks: z.array(z.string()),
    })
    .partial()
    .optional(),
})
export type ClusterChange = z.infer<typeof clusterChange>

/** The state of a saved connection and a summary of its cluster, for cards and badges. */
export const connectionSummary = z.object({
  connectionId: z.string(),
  link: linkState,
  problem: appErrorData.nullable(),
  overall: z.enum(['healthy', 'degraded', 'critical']).nullable(),
  /** The number of unmuted rows in the list of problems. `overall` is the severity of the first. */
  problemCount: z.number().int().optional(),
  /** The text of the first row. */
  summary: z.string().nullable(),
  /** The first row's finding, if it is the most serious health problem. */
  worst: healthReason.nullable(),
  /** When the cluster became unhealthy or unreachable. Null if it is healthy or was never connected. */
  since: z.iso.datetime().nullable(),
  /** From the last measurement. Null if no disk has been measured. */
  fullestDisk: z.object({ node: z.string(), percent: z.number(), at: z.iso.datetime() }).nullable(),
  figures: z
    .object({
      nodes: z.number().int(),
      ready: z.number().int(),
      services: z.number().int(),
      running: z.number().int(),
      desired: z.number().int(),
      phases: z.partialRecord(taskPhase, z.number().int()),
    })
    .nullable(),
  asOf: z.iso.datetime().nullable(),
})
export type ConnectionSummary = z.infer<typeof connectionSummary>

/**
 * An entry in the event history. It is one of:
 * - A Docker event.
 * - An unexpected task exit (type `task`, action `exit`).
 * - A period in which no events were recorded (type `record`, action `gap`). The period lasts from
 *   `attributes.since` to `at`. The first gap has no start time.
 * - A revision of the stack `actorName` (type `other`, action `revision`). Its attributes are `number`, `author`,
 *   `via`, `outcome`, `commit`, and `imported`, which is `true` if another installation made the revision.
 */
export const swarmEvent = z.object({
  /**
   * Unique within a swarm. If a task exits repeatedly, Swarmdeck updates one event and emits it again with
   * the same ID.
   */
  id: z.string(),
  /** The time of the event, according to this computer's clock. */
  at: z.iso.datetime(),
  type: z.enum(['service', 'node', 'secret', 'config', 'network', 'task', 'record', 'other']),
  action: z.string(),
  actorId: z.string(),
  actorName: z.string(),
  /** One clause without the object's name, such as `update started` or `set to drain`. */
  text: z.string(),
  tone: z.enum(['ok', 'busy', 'warn', 'bad', 'hold', 'done', 'idle']),
  attributes: z.record(z.string(), z.string()),
  /** The changes in an update, such as `image web:1.0 → web:2.0`. Values that may be secrets are omitted. */
  changes: z.array(z.string()).optional(),
})
export type SwarmEvent = z.infer<typeof swarmEvent>
