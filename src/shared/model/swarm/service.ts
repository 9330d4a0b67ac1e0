// A service's desired state, and its task counts from Docker's `status=true` option.
import { z } from 'zod'
import { databaseStorage } from '../data/databaseStorage.ts'

export const serviceMode = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('replicated'), replicas: z.number().int() }),
  z.object({ kind: z.literal('global') }),
  z.object({ kind: z.literal('replicated-job'), total: z.number().int(), concurrent: z.number().int() }),
  z.object({ kind: z.literal('global-job') }),
])
export type ServiceMode = z.infer<typeof serviceMode>

export const publishedPort = z.object({
  /** Null if Docker has not assigned a port yet. */
  published: z.number().int().nullable(),
  target: z.number().int(),
  protocol: z.enum(['tcp', 'udp', 'sctp']),
  mode: z.enum(['ingress', 'host']),
})
export type PublishedPort = z.infer<typeof publishedPort>

/** What a task requires from a node. Placement constraints and host ports are checked separately. */
export const taskNeeds = z.object({
  /** Reserved CPU (one core is 10^9) and memory. */
  nanoCpus: z.number(),
  memoryBytes: z.number(),
  /** Reserved generic resources by kind, such as `{ gpu: 2 }`. */
  generic: z.record(z.string(), z.number()),
  /** The maximum number of replicas per node. 0 means no limit. */
  maxPerNode: z.number().int(),
  /**
   * The image's platforms, such as `linux/amd64`. An empty list matches any node. Within an entry, an empty
   * OS or architecture acts as a wildcard.
   */
  platforms: z.array(z.string()),
  /** Required volume and log plugins, such as `rexray`. */
  plugins: z.array(z.object({ type: z.enum(['Volume', 'Log']), name: z.string() })),
})
export type TaskNeeds = z.infer<typeof taskNeeds>

/** Data that a service's tasks store outside their containers. */
export const serviceData = z.object({
  /** All writable mounts: volume names (including shares) and host paths. */
  written: z.array(z.string()),
  /** Named volumes on the node's own disk: their data does not move with a task. */
  localVolumes: z.array(z.string()),
  /**
   * Writable host paths. Each path must exist on every node that runs a task. The data stays behind if a task
   * moves to another node.
   */
  hostPaths: z.array(z.string()),
  /** The local volumes and host paths that hold only logs or caches. Absent if there are none. */
  logsAndCaches: z.array(z.string()).optional(),
  /** The local volumes and host paths on a file system that the nodes may share. Absent if there are none. */
  possiblyShared: z.array(z.string()).optional(),
  /** Read-only host paths, such as configuration files. Absent if there are none. */
  readOnlyPaths: z.array(z.string()).optional(),
  /** The host folder of each volume in `localVolumes` that the spec defines with `o=bind`. Absent if there are none. */
  boundFolders: z.record(z.string(), z.string()).optional(),
  /** Volumes that the service spec defines as NFS or CIFS shares, including read-only ones. Absent if there are none. */
  shares: z.array(z.string()).optional(),
  /** The server and path of each volume in `shares`. */
  shareLocations: z.record(z.string(), z.string()).optional(),
})
export type ServiceData = z.infer<typeof serviceData>

/** The volumes and writable host paths whose data stays behind if a task moves to another node. */
export const localData = ({ localVolumes, hostPaths }: ServiceData): string[] => [
  ...localVolumes,
  ...hostPaths,
]

export const writtenLocalData = (data: ServiceData): string[] =>
  localData(data).filter((source) => data.written.includes(source))

/** The written local data that the service is certain to miss on another node. */
export const essentialLocalData = (data: ServiceData): string[] =>
  writtenLocalData(data).filter(
    (source) => !data.logsAndCaches?.includes(source) && !data.possiblyShared?.includes(source),
  )

/** The names of all volumes that use Docker's `local` driver, including NFS and CIFS shares. */
export const volumeNames = ({ localVolumes, shares }: ServiceData): readonly string[] =>
  shares === undefined ? localVolumes : [...localVolumes, ...shares]

/**
 * Whether the UI offers to move the service with its data. The preview of `service.move` runs further checks.
 */
export const hasMovableData = ({ mode, data }: Service): boolean =>
  mode.kind === 'replicated' && localData(data).length > 0

/** Docker's state for the last update, or `none` if the service was never updated. */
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

/**
 * A task that runs without its current data. Either Swarm started it on another node than an earlier task,
 * or it mounts a copy that a move left behind.
 */
export const withoutData = z.object({
  /** `task` is the ID of the task. `node` is the ID of the node that has the current data. */
  task: z.string(),
  node: z.string(),
  /** The hostname of `node`, which may have been removed. */
  hostname: z.string().optional(),
  /**
   * True if the volumes on the new node were empty. False if they contain outdated data from an earlier task
   * on that node.
   */
  empty: z.boolean(),
  /** The ID of the task's node. Not set with `movedTo`. */
  runsOn: z.string().optional(),
  /** The affected volumes and host paths. */
  sources: z.array(z.string()).optional(),
  /** Set if a move left the task's copy behind. Lists where each of `sources` is on `node`. */
  movedTo: z.array(z.string()).optional(),
})
export type WithoutData = z.infer<typeof withoutData>

/**
 * In order of precedence:
 * - `crashLooping`: tasks exit repeatedly.
 * - `updating`, `rollingBack`: tasks are being replaced.
 * - `paused`: an update is paused.
 * - `degraded`: fewer tasks are running than desired.
 * - `starting`: the missing tasks are still within their startup time.
 * - `stopped`: no tasks are desired.
 * - `complete`: a job or run-once service has finished.
 * - `running`: none of the above. This includes a timer between its runs.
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

/** Repeated, unexpected task exits. */
export const crashLoop = z.object({
  /** Restarts since the loop began. */
  restarts: z.number().int(),
  /** True if `restarts` is only a lower bound, because Swarm keeps a limited task history. */
  atLeast: z.boolean(),
  /** ISO time of the first exit. */
  since: z.string(),
  /** The number of affected replicas. */
  replicas: z.number().int(),
})
export type CrashLoop = z.infer<typeof crashLoop>

/** The settings that decide how Traefik reads the labels of services. */
export const traefikSettings = z.object({
  /** Traefik 2 reads services with its Docker provider. Null if Traefik does not read services at all. */
  provider: z.enum(['swarm', 'docker']).nullable(),
  readsContainerLabels: z.boolean(),
  exposedByDefault: z.boolean(),
  network: z.string(),
  constraints: z.string(),
  entryPointNames: z.array(z.string()),
  ruleSyntax: z.enum(['v2', 'v3']),
  /** Whether an entry point requests certificates for its routers. */
  hasDefaultResolver: z.boolean(),
  /** The `caServer` options of the certificate resolvers, separated by commas. */
  acmeServers: z.string().optional(),
  /** Set if the certificate resolvers use only the DNS challenge. */
  dnsProvider: z.string().optional(),
})
export type TraefikSettings = z.infer<typeof traefikSettings>

export const DEFAULT_RESTART_DELAY_MS = 5_000
export const DEFAULT_STOP_GRACE_MS = 10_000

export const service = z.object({
  id: z.string(),
  version: z.number().int(),
  name: z.string(),
  /** Label com.docker.stack.namespace, or null. */
  stack: z.string().nullable(),
  /** The image in the spec, including `@sha256:…` if it is pinned. */
  image: z.string(),
  mode: serviceMode,
  /** The restart condition. */
  restart: z.enum(['any', 'on-failure', 'none']),
  /** How often Swarm restarts a replica before it gives up. Absent if there is no limit. */
  maxAttempts: z.number().int().optional(),
  /** These two are absent if the service uses Docker's default. */
  restartDelayMs: z.number().optional(),
  stopGraceMs: z.number().optional(),
  /** When the next replica starts, if replicas wait out their restart delay after a successful run. */
  nextRunAt: z.string().optional(),
  /** Since when no task has been running. Absent during the first deploy, and while no node accepts a task. */
  notRunningSince: z.string().optional(),
  /** The total of the recent outages that crashes caused, and when the last one ended. Null while it lasts. */
  crashDowntime: z.object({ pastMs: z.number(), endedAt: z.string().nullable() }).optional(),
  /**
   * The number of running replicas. A replica with several running tasks counts once, and tasks on nodes that
   * are down do not count.
   */
  running: z.number().int(),
  /** Excludes the replicas that have finished or wait for their next run. */
  desired: z.number().int(),
  completed: z.number().int(),
  /** Replicas that are not running even though their startup time has passed. */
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
  /** Additional DNS names, by network. */
  aliases: z.record(z.string(), z.array(z.string())),
  constraints: z.array(z.string()),
  needs: taskNeeds,
  /** The per-task limit in nanoCPUs (one core is 10^9). 0 means no limit. */
  cpuLimit: z.number(),
  /** The per-task limit in bytes. Absent if there is no limit. */
  memoryLimit: z.number().optional(),
  /** True if the service uses DNS round robin, and so has no virtual IP address. */
  isDnsrr: z.boolean().optional(),
  data: serviceData,
  /** `data` according to the spec alone. Set only if a node reports that one of its host paths is not local. */
  declaredData: serviceData.optional(),
  /** Set only if the service runs a database. */
  database: databaseStorage.optional(),
  /**
   * Set only for Traefik. Lists the TCP entry points that its arguments or environment variables define, with
   * their container ports.
   */
  entryPoints: z
    .array(z.object({ name: z.string(), port: z.number(), hasTls: z.boolean(), isDefault: z.boolean() }))
    .optional(),
  /** Set only for Traefik, unless it may read its settings from a file. */
  traefik: traefikSettings.optional(),
  /** Whether the container's labels, as opposed to the service's, define Traefik routers. */
  hasContainerRouters: z.boolean().optional(),
  /** Unlike `data`, this includes devices and system folders. The time zone does not count. */
  mountsHostPath: z.boolean().optional(),
  /** Also true for the `bridge` network, because Docker lists neither under the ID that services use. */
  usesHostNetwork: z.boolean().optional(),
  mountsDockerSocket: z.boolean().optional(),
  /** The container port on which Traefik serves its API without a login. */
  openApiPort: z.number().optional(),
  /**
   * The names of environment variables that hold a plain-text password. A variable is listed only if the
   * image can read the password from a secret instead.
   */
  plainPasswords: z.array(z.string()).optional(),
  withoutData: z.array(withoutData),
  /** How long a new task may take to pass its health check. 0 if there is no check. */
  healthCheckMs: z.number(),
  /** How long the health check must fail before Docker stops a task. Absent if the spec has no check. */
  unhealthyAfterMs: z.number().optional(),
  /** The health check's start period, if the spec has one. */
  startPeriodMs: z.number().optional(),
  /** Placement preferences: the labels to spread tasks over, such as `node.labels.zone`. */
  spreadOver: z.array(z.string()),
  labels: z.record(z.string(), z.string()),
  /** Whether the service has a PreviousSpec. */
  canRollBack: z.boolean(),
  /** True if the version before the last update could not start, so that a rollback is not a remedy. */
  isPreviousBroken: z.boolean().optional(),
  /**
   * Why the service is not running as specified: a plain explanation, Docker's original message, and a fix if one
   * is known. Null if the service is healthy.
   */
  reason: z
    .object({
      plain: z.string(),
      engine: z.string().nullable(),
      /** The failed task's own error. Set only if `engine` has another message, such as a health check's output. */
      taskError: z.string().nullish(),
      remedy: z.string().optional(),
      /** True if the last task was killed, and not because of its health check. */
      isKilled: z.boolean().optional(),
      /** Set if the tasks lack a suitable node, a network address or, possibly, valid registry credentials. */
      lacks: z.enum(['node', 'address', 'credentials']).optional(),
      /** Set if the tasks fail because the mount of this volume has a stale file handle. */
      staleVolume: z.string().optional(),
      /** True if an update or a rollback waits for a task that no node accepts. */
      isUpdateStuck: z.boolean().optional(),
      /** True if the service is a failed job that Docker will not retry. */
      final: z.boolean().optional(),
      /** True if Swarm has given up on a replica, which stays down until the service is restarted. */
      needsRestart: z.boolean().optional(),
      /** The IDs of down, drained or paused nodes, if they explain every missing replica. */
      unavailableNodes: z.array(z.string()).optional(),
      /** If no replica runs, the IDs of the nodes on which the service last wrote local data. */
      dataNodes: z.array(z.string()).optional(),
    })
    .nullable(),
  createdAt: z.string(),
  updatedAt: z.string(),
})
export type Service = z.infer<typeof service>

/** Whether Docker is still replacing tasks for an update or a rollback. */
export const isUpdateInProgress = (state: string | null | undefined): boolean =>
  state === 'updating' || state === 'rollback_started'

export const isJob = (service: Pick<Service, 'mode'>): boolean =>
  service.mode.kind === 'replicated-job' || service.mode.kind === 'global-job'

/**
 * Marks a regular service that is used as a job. Before the first run, Swarmdeck recognizes such a service by
 * its 0 replicas. Running it raises the replica count, so this label identifies it from then on.
 */
export const RUN_ONCE_LABEL = 'swarmdeck.run-once'
/** Marks the migration for a command before each release. Its value is the key of the service that it precedes. */
export const BEFORE_LABEL = 'swarmdeck.before'
/** Marks a run-once service that has 0 replicas so that a change does not run it. The value is `complete` or `failed`. */
export const LAST_RUN_LABEL = 'swarmdeck.last-run'

/** Marks a service that Swarmdeck creates and removes within one operation, such as the test of a share. */
export const TEMPORARY_LABEL = 'swarmdeck.temporary'

/** Marks the temporary service and container of `swarmdeck run`. The value is the stack's name. */
export const ONE_OFF_LABEL = 'swarmdeck.one-off'

/** Marks a service of a stopped stack. The value is the replica count before the stop, or `global`. */
export const STOPPED_LABEL = 'swarmdeck.stopped'

export const hasJobLabel = ({ labels }: Pick<Service, 'labels'>): boolean =>
  labels[RUN_ONCE_LABEL] === 'true' || labels['swarm.cronjob.schedule'] !== undefined

/**
 * Whether a regular service is used as a job, as with swarm-cronjob. Its tasks are never restarted
 * automatically, and each forced update runs it once.
 */
export const isRunOnce = ({ mode, restart, labels }: Pick<Service, 'mode' | 'restart' | 'labels'>): boolean =>
  restart === 'none' &&
  !isJob({ mode }) &&
  ((mode.kind === 'replicated' && mode.replicas === 0 && (labels[STOPPED_LABEL] ?? '0') === '0') ||
    hasJobLabel({ labels }))

/**
 * Whether a run-once service is between runs. Avoid temporarily scaling such a service to 0: scaling it back
 * up would start an unscheduled run.
 */
export const isIdleRunOnce = (service: Service): boolean => service.running === 0 && isRunOnce(service)

export const runsToCompletion = (service: Pick<Service, 'mode' | 'restart' | 'labels'>): boolean =>
  isJob(service) || isRunOnce(service)

/** Whether a timer is healthy, and none of its replicas runs at the moment. */
export const isBetweenRuns = (service: Pick<Service, 'health' | 'running' | 'nextRunAt'>): boolean =>
  service.health === 'running' && service.running === 0 && service.nextRunAt !== undefined
