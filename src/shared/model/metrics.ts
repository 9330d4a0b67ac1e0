// Metrics for nodes, services and tasks. An unknown value is null, never zero.
import { z } from 'zod'
import { appErrorData } from '../errors.ts'

const bytes = z.number().min(0)
const perSecond = z.number().min(0)

export const nodeMetrics = z.object({
  nodeId: z.string(),
  at: z.iso.datetime(),
  /** 0 to 100, across all cores. */
  cpuPercent: z.number().nullable(),
  /** The usage of each core, from 0 to 100. */
  perCore: z.array(z.number()),
  cores: z.number().int(),
  /** The load average over 1, 5 and 15 minutes. */
  load: z.tuple([z.number(), z.number(), z.number()]).nullable(),
  memoryUsed: bytes.nullable(),
  memoryTotal: bytes.nullable(),
  swapUsed: bytes.nullable(),
  swapTotal: bytes.nullable(),
  /** Usage of the file system that holds Docker's data. */
  diskUsed: bytes.nullable(),
  diskTotal: bytes.nullable(),
  /** The share of its inodes that is used. Absent if unknown or unlimited. */
  inodePercent: z.number().optional(),
  /** The directory whose disk was measured. */
  diskPath: z.string().optional(),
  /** The fullest local disk that services write to through host paths. `diskPath` is its mount point. */
  dataDisk: z
    .object({
      diskUsed: bytes.nullable(),
      diskTotal: bytes.nullable(),
      inodePercent: z.number().optional(),
      diskPath: z.string().optional(),
    })
    .optional(),
  networkIn: perSecond.nullable(),
  networkOut: perSecond.nullable(),
  /**
   * For each resource, the share of the last 10 seconds during which processes were waiting for it. Null if
   * the kernel has no pressure stall information (PSI).
   */
  pressure: z.object({ cpu: z.number(), memory: z.number(), io: z.number() }).nullable(),
  uptimeSeconds: z.number().nullable(),
})
export type NodeMetrics = z.infer<typeof nodeMetrics>

const containerMetrics = z.object({
  /** As in `docker stats`, 100 means one full core. */
  cpuPercent: z.number().nullable(),
  /** The percentage of time during which the CPU limit throttled the container, from 0 to 100. */
  throttledPercent: z.number().nullable(),
  memoryUsed: bytes.nullable(),
  /** Null if there is no limit. */
  memoryLimit: bytes.nullable(),
  diskRead: perSecond.nullable(),
  diskWrite: perSecond.nullable(),
  networkIn: perSecond.nullable(),
  networkOut: perSecond.nullable(),
})
/** Metrics for a task's container. A service's metrics are the sum of its tasks. */
export const taskMetrics = containerMetrics.extend({
  taskId: z.string(),
  serviceId: z.string(),
  nodeId: z.string(),
  oomKills: z.number().int().nullable(),
})
export type TaskMetrics = z.infer<typeof taskMetrics>
export const serviceMetrics = containerMetrics.extend({
  serviceId: z.string(),
  /** How many of the service's running tasks are included in these metrics. */
  measured: z.number().int(),
  running: z.number().int(),
})
export type ServiceMetrics = z.infer<typeof serviceMetrics>

export const clusterMetrics = z.object({
  at: z.iso.datetime(),
  /** The sampling interval while there are subscribers. It is longer in large clusters. */
  paceMs: z.number(),
  nodes: z.array(nodeMetrics),
  services: z.array(serviceMetrics),
  tasks: z.array(taskMetrics),
  /** Nodes without metrics. The error has the reason and a hint. */
  missing: z.array(z.object({ nodeId: z.string(), error: appErrorData })),
})
export type ClusterMetrics = z.infer<typeof clusterMetrics>

/** The node or service whose task metrics are requested. */
export const taskScope = z.object({ kind: z.enum(['node', 'service']), id: z.string().min(1) })
export type TaskScope = z.infer<typeof taskScope>

/** `1y` is only for nodes. Its values are the highest 15-minute average of each day in UTC. */
export const metricsRange = z.enum(['15m', '1h', '24h', '7d', '30d', '1y'])
export type MetricsRange = z.infer<typeof metricsRange>
export const metricsSubject = z.object({
  kind: z.enum(['node', 'service', 'stack', 'cluster']),
  /** A node ID, service ID or stack name. It is ignored for `cluster`, which has all services. */
  id: z.string().min(1),
})
export type MetricsSubject = z.infer<typeof metricsSubject>

/** One chart line, with a value for each timestamp. Gaps are null. */
const series = z.object({
  /** For example, `shop_web.3` or `sda1`. Empty for the total. */
  name: z.string(),
  values: z.array(z.number().nullable()),
})
export const metricsHistory = z.object({
  /** Evenly spaced Unix times in milliseconds. */
  times: z.array(z.number()),
  cpu: z.array(series),
  memory: z.array(series),
  /** Used disk space in bytes. Filled only for nodes. */
  disk: z.array(series),
  /** The series `in` and `out`, in bytes per second. */
  network: z.array(series),
  /** One series per hostname. Filled only for services. */
  byNode: z.object({ cpu: z.array(series), memory: z.array(series) }),
  /** The current per-task limits and reservations, in the charts' units. */
  bounds: z.object({
    cpuLimit: z.number().nullable(),
    cpuReserved: z.number().nullable(),
    memoryLimit: z.number().nullable(),
    memoryReserved: z.number().nullable(),
  }),
  /** Changes made during this period, such as `Update to shop/web:4.12`. */
  marks: z.array(z.object({ at: z.number(), text: z.string() })),
  /**
   * A service's unexpected task exits. `number` is the running count of exits. For a long crash loop, only
   * one exit per hour is listed.
   */
  exits: z.object({
    /** The number of exits that occurred before the first entry in `list`. */
    before: z.number().int(),
    list: z.array(
      z.object({
        at: z.number(),
        taskId: z.string(),
        name: z.string(),
        why: z.string(),
        number: z.number().int(),
      }),
    ),
  }),
})
export type MetricsHistory = z.infer<typeof metricsHistory>
