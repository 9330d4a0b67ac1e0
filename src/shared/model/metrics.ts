// Measured figures of nodes and of what runs on them. What cannot be told is null, never zero.
import { z } from 'zod'
import { appErrorData } from '../errors.ts'

const bytes = z.number().min(0)
const perSecond = z.number().min(0)

export const nodeFigures = z.object({
  nodeId: z.string(),
  at: z.iso.datetime(),
  /** 0 to 100 of all cores together. */
  cpuPercent: z.number().nullable(),
  /** 0 to 100 each. */
  perCore: z.array(z.number()),
  cores: z.number().int(),
  /** Over 1, 5 and 15 minutes. */
  load: z.tuple([z.number(), z.number(), z.number()]).nullable(),
  memoryUsed: bytes.nullable(),
  memoryTotal: bytes.nullable(),
  swapUsed: bytes.nullable(),
  swapTotal: bytes.nullable(),
  /** Of the file system that holds Docker's data. */
  diskUsed: bytes.nullable(),
  diskTotal: bytes.nullable(),
  networkIn: perSecond.nullable(),
  networkOut: perSecond.nullable(),
  /** Share of the last 10 s in which some process waited for it (PSI); null on kernels without. */
  pressure: z.object({ cpu: z.number(), memory: z.number(), io: z.number() }).nullable(),
  uptimeSeconds: z.number().nullable(),
})
export type NodeFigures = z.infer<typeof nodeFigures>

const runningFigures = z.object({
  /** As docker stats: 100 is one core. */
  cpuPercent: z.number().nullable(),
  /** Share of the time in which its CPU limit held it back, 0 to 100. */
  throttledPercent: z.number().nullable(),
  memoryUsed: bytes.nullable(),
  /** Null where it has none. */
  memoryLimit: bytes.nullable(),
  diskRead: perSecond.nullable(),
  diskWrite: perSecond.nullable(),
  networkIn: perSecond.nullable(),
  networkOut: perSecond.nullable(),
})
/** A task's container; tasks of one service add up to it. */
export const taskFigures = runningFigures.extend({
  taskId: z.string(),
  serviceId: z.string(),
  nodeId: z.string(),
  oomKills: z.number().int().nullable(),
})
export type TaskFigures = z.infer<typeof taskFigures>
export const serviceFigures = runningFigures.extend({
  serviceId: z.string(),
  /** Tasks that are in the sums, of those that run. */
  measured: z.number().int(),
  running: z.number().int(),
})
export type ServiceFigures = z.infer<typeof serviceFigures>

/** All figures of a cluster as they are now. */
export const clusterFigures = z.object({
  at: z.iso.datetime(),
  /** From one reading to the next while somebody looks: longer in a large cluster. */
  paceMs: z.number(),
  nodes: z.array(nodeFigures),
  services: z.array(serviceFigures),
  tasks: z.array(taskFigures),
  /** Nodes that give none, and why; with what helps. */
  missing: z.array(z.object({ nodeId: z.string(), error: appErrorData })),
})
export type ClusterFigures = z.infer<typeof clusterFigures>

/** Whose tasks somebody looks at. */
export const tasksOf = z.object({ kind: z.enum(['node', 'service']), id: z.string().min(1) })
export type TasksOf = z.infer<typeof tasksOf>

export const metricsRange = z.enum(['15m', '1h', '24h', '7d', '30d'])
export type MetricsRange = z.infer<typeof metricsRange>
export const metricsSubject = z.object({
  kind: z.enum(['node', 'service', 'stack']),
  /** Of a node or service; a stack's name. */
  id: z.string().min(1),
})
export type MetricsSubject = z.infer<typeof metricsSubject>

/** One line of a chart; a value for each time of its history, null where nothing was recorded. */
const series = z.object({
  /** What it belongs to, as in `shop_web.3` or `sda1`; empty for the subject as a whole. */
  name: z.string(),
  values: z.array(z.number().nullable()),
})
export const metricsHistory = z.object({
  /** Milliseconds since 1970, evenly spaced. */
  times: z.array(z.number()),
  cpu: z.array(series),
  memory: z.array(series),
  /** Used bytes of a node's disk; empty for all others. */
  disk: z.array(series),
  /** Bytes a second, `in` and `out`. */
  network: z.array(series),
  /** A service's tasks added up for each node, by host name; empty for all others. */
  byNode: z.object({ cpu: z.array(series), memory: z.array(series) }),
  /** Limits and reservations of one task as they are now, in the charts' units. */
  bounds: z.object({
    cpuLimit: z.number().nullable(),
    cpuReserved: z.number().nullable(),
    memoryLimit: z.number().nullable(),
    memoryReserved: z.number().nullable(),
  }),
  /** What somebody did to it meanwhile, as in `Update to shop/web:4.12`. */
  marks: z.array(z.object({ at: z.number(), text: z.string() })),
  /** Of a service: when its tasks ended unasked. Each knows how many there ever were; of a long loop, one an hour is listed. */
  exits: z.object({
    /** How many there were before these. */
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
