// A service: what is asked for and, from `status=true`, how much of it runs.
import { z } from 'zod'
import { databaseStorage } from './databaseStorage.ts'

export const serviceMode = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('replicated'), replicas: z.number().int() }),
  z.object({ kind: z.literal('global') }),
  z.object({ kind: z.literal('replicated-job'), total: z.number().int(), concurrent: z.number().int() }),
  z.object({ kind: z.literal('global-job') }),
])
export type ServiceMode = z.infer<typeof serviceMode>

export const publishedPort = z.object({
  /** null where the engine has not chosen one yet. */
  published: z.number().int().nullable(),
  target: z.number().int(),
  protocol: z.enum(['tcp', 'udp', 'sctp']),
  mode: z.enum(['ingress', 'host']),
})
export type PublishedPort = z.infer<typeof publishedPort>

/** What a task of it asks of a node, beside constraints and host ports. */
export const taskNeeds = z.object({
  /** Reserved: cores times 10^9, and bytes. */
  nanoCpus: z.number(),
  memoryBytes: z.number(),
  /** Reserved generic resources by kind, as in `{ gpu: 2 }`. */
  generic: z.record(z.string(), z.number()),
  /** So many of the service on one node at most; 0: any number. */
  maxPerNode: z.number().int(),
  /** Where the image runs, as its registry said: `linux/amd64`, a part left out fits all. Empty: anywhere. */
  platforms: z.array(z.string()),
  /** For its volumes and its log, as in `Volume` and `rexray`. */
  plugins: z.array(z.object({ type: z.enum(['Volume', 'Log']), name: z.string() })),
})
export type TaskNeeds = z.infer<typeof taskNeeds>

/** What its tasks keep outside their own containers. */
export const serviceData = z.object({
  /** All that it writes to: names of volumes, shares too, and paths of the node. */
  written: z.array(z.string()),
  /** Named volumes on the node's own disk: their data does not move with a task. */
  localVolumes: z.array(z.string()),
  /** Paths of the node that it writes to: another node must have them, and their data does not move either. */
  hostPaths: z.array(z.string()),
  /** Volumes that its spec defines as NFS or CIFS shares, including read-only ones. Absent if there are none. */
  shares: z.array(z.string()).optional(),
})
export type ServiceData = z.infer<typeof serviceData>

/** The volumes of the local driver, on a disk or on a share. */
export const volumeNames = ({ localVolumes, shares }: ServiceData): readonly string[] =>
  shares === undefined ? localVolumes : [...localVolumes, ...shares]

/** The engine's own state of the last update; `none` where there was no update. */
export const updateState = z.enum([
  'none',
  'updating',
  'paused',
  'completed',
  'rollback_started',
  'rollback_paused',
  'rollback_completed',
])
export type UpdateState = z.infer<typeof updateState>

/** A task that began elsewhere while the node of the one before is down, and so without the data in its local volumes. */
export const withoutData = z.object({
  /** Ids of the task, and of the node that has the data. */
  task: z.string(),
  node: z.string(),
  /** No earlier task ran where it began: its volumes were empty. Else they hold what that one left. */
  empty: z.boolean(),
})
export type WithoutData = z.infer<typeof withoutData>

/**
 * The one word for a service, in the order of what matters:
 * `updating`/`rollingBack` while tasks are replaced, `paused` where an update stopped, `crashLooping` where its tasks end
 * again and again, `degraded` where fewer run than desired, `starting` while those missing are within their time to start,
 * `stopped` where none is desired, `complete` for a job, or another service that runs once, that is done, else `running`.
 */
export const serviceHealth = z.enum([
  'running',
  'starting',
  'crashLooping',
  'updating',
  'rollingBack',
  'paused',
  'degraded',
  'complete',
  'stopped',
])
export type ServiceHealth = z.infer<typeof serviceHealth>

/** Tasks that end without being told to, again and again. */
export const crashLoop = z.object({
  /** Restarts since it began. */
  restarts: z.number().int(),
  /** Whether there may have been more: Swarm keeps only the latest tasks (task history limit). */
  atLeast: z.boolean(),
  /** ISO time of the first exit. */
  since: z.string(),
  /** How many replicas are in it. */
  replicas: z.number().int(),
})
export type CrashLoop = z.infer<typeof crashLoop>

export const service = z.object({
  id: z.string(),
  version: z.number().int(),
  name: z.string(),
  /** Label com.docker.stack.namespace, or null. */
  stack: z.string().nullable(),
  /** The image as asked, with `@sha256:…` where pinned. */
  image: z.string(),
  mode: serviceMode,
  /** After which end of a task the engine starts another in its place. */
  restart: z.enum(['any', 'on-failure', 'none']),
  /** Replicas that run, each counted once; a task on a node that is down does not run. */
  running: z.number().int(),
  desired: z.number().int(),
  completed: z.number().int(),
  /** Replicas that do not run although they have had the time to start. */
  overdue: z.number().int(),
  /** Unplanned restarts since the service was created or last updated, as far as they are known. */
  restarts: z.number().int(),
  /** Whether there may have been more restarts than are known. */
  restartsAtLeast: z.boolean(),
  crashLoop: crashLoop.nullable(),
  health: serviceHealth,
  update: z.object({
    state: updateState,
    message: z.string(),
    startedAt: z.string().nullable(),
    completedAt: z.string().nullable(),
  }),
  ports: z.array(publishedPort),
  networks: z.array(z.string()),
  /** Names that others reach it by, besides its own, for each of its networks. */
  aliases: z.record(z.string(), z.array(z.string())),
  constraints: z.array(z.string()),
  needs: taskNeeds,
  /** Cores times 10^9 that one task may use; 0: no limit. */
  cpuLimit: z.number(),
  data: serviceData,
  /** Only on services that run a database. */
  database: databaseStorage.optional(),
  withoutData: z.array(withoutData),
  /** How long a new task may take until its health check calls it healthy; milliseconds, 0 without one. */
  healthCheckMs: z.number(),
  /** Placement preferences: its tasks are spread over the values of these first, as in `node.labels.zone`. */
  spreadOver: z.array(z.string()),
  labels: z.record(z.string(), z.string()),
  /** Whether PreviousSpec is there, so that a rollback is possible. */
  canRollBack: z.boolean(),
  /**
   * Why it does not run as specified, in plain words, with the engine's own text untouched, and what to do about it where
   * that is known; null where it runs.
   */
  reason: z
    .object({
      plain: z.string(),
      engine: z.string().nullable(),
      remedy: z.string().optional(),
      /** Set for a job that failed and that Docker does not start again. */
      final: z.boolean().optional(),
    })
    .nullable(),
  createdAt: z.string(),
  updatedAt: z.string(),
})
export type Service = z.infer<typeof service>

export const isJob = (service: Pick<Service, 'mode'>): boolean =>
  service.mode.kind === 'replicated-job' || service.mode.kind === 'global-job'

/** Marks a service that Swarmdeck has run as a job, because it no longer has 0 replicas afterward. */
export const RUN_ONCE_LABEL = 'swarmdeck.run-once'

export const hasJobLabel = ({ labels }: Pick<Service, 'labels'>): boolean =>
  labels[RUN_ONCE_LABEL] === 'true' || labels['swarm.cronjob.schedule'] !== undefined

/** A regular service that is used as a job, in the style of swarm-cronjob: Docker never restarts it, and each restart is one run. */
export const isRunOnce = ({ mode, restart, labels }: Pick<Service, 'mode' | 'restart' | 'labels'>): boolean =>
  restart === 'none' &&
  !isJob({ mode }) &&
  ((mode.kind === 'replicated' && mode.replicas === 0) || hasJobLabel({ labels }))

/** Stopping and starting such a service would run it outside its schedule. */
export const isIdleRunOnce = (service: Service): boolean => service.running === 0 && isRunOnce(service)

export const runsToCompletion = (service: Pick<Service, 'mode' | 'restart' | 'labels'>): boolean =>
  isJob(service) || isRunOnce(service)
