// Parses a service from GET /services?status=true. The `reason` field, which explains why a service is
// unhealthy, is filled in later from the service's tasks.
import { z } from 'zod'
import { isTraefik } from '#shared/network/proxyService.ts'
import { databaseKindOf, databaseStorage } from '#shared/databases/databaseStorage.ts'
import type { DatabaseStorage } from '#shared/model/data/databaseStorage.ts'
import {
  DEFAULT_RESTART_DELAY_MS,
  DEFAULT_STOP_GRACE_MS,
  type PublishedPort,
  type Service,
  type ServiceMode,
  updateState,
} from '#shared/model/swarm/service.ts'
import { serviceHealthOf } from '../health/serviceHealth.ts'
import {
  labelMap,
  list,
  oneOf,
  parseRecord,
  stackOf,
  text,
  time,
  version,
  numberOrZero,
} from '../../docker/fieldSchemas.ts'
import { readEntryPoints } from './traefikEntryPoints.ts'
import { getServiceData, mountsRecord } from './mountsRecord.ts'
import { requirementsRecord } from './placementRequirementsRecord.ts'
import { readExposureFacts } from '#shared/state/serviceExposure.ts'
import { readRouteFacts } from '#shared/network/traefikSettings.ts'
import { imageOf, type ServiceSpec } from '#shared/services/dockerSpec.ts'
import { getPath, recordOf } from '#shared/util/json.ts'

const portRecord = z.object({
  Protocol: oneOf(['tcp', 'udp', 'sctp'], 'tcp'),
  TargetPort: numberOrZero,
  PublishedPort: numberOrZero,
  PublishMode: oneOf(['ingress', 'host'], 'ingress'),
})
const attachments = list(z.object({ Target: text, Aliases: list(z.string()) }))
const replicatedJob = z.object({
  MaxConcurrent: numberOrZero.nullish(),
  TotalCompletions: numberOrZero.nullish(),
})

/** Durations are in nanoseconds. If a value is 0, Docker uses the image's setting or its own default. */
const healthCheck = z.object({
  Test: list(z.string()),
  Interval: numberOrZero,
  Timeout: numberOrZero,
  Retries: numberOrZero,
  StartPeriod: numberOrZero,
})

const serviceRecord = z.object({
  ID: z.string().min(1),
  Version: version,
  CreatedAt: text,
  UpdatedAt: text,
  Spec: z.object({
    Name: text,
    Labels: labelMap,
    TaskTemplate: z
      .object({
        ContainerSpec: z
          .object({
            Image: text,
            TTY: z.boolean().nullish(),
            Healthcheck: healthCheck.nullish(),
            StopGracePeriod: z.number().nullish(),
            Mounts: mountsRecord,
          })
          .nullish(),
        PluginSpec: z.object({ Remote: text }).nullish(),
        Placement: z
          .object({
            Constraints: list(z.string()),
            Preferences: list(z.object({ Spread: z.object({ SpreadDescriptor: text }).nullish() })),
          })
          .nullish(),
        Resources: z
          .object({ Limits: z.object({ NanoCPUs: numberOrZero, MemoryBytes: numberOrZero }).nullish() })
          .nullish(),
        RestartPolicy: z
          .object({
            Condition: oneOf(['any', 'on-failure', 'none'], 'any'),
            MaxAttempts: numberOrZero,
            Delay: z.number().nullish(),
          })
          .nullish(),
        Networks: attachments,
      })
      .nullish(),
    Mode: z
      .object({
        // A missing replica count means 1, not 0.
        Replicated: z.object({ Replicas: z.number().nullish() }).nullish(),
        Global: z.object({}).nullish(),
        ReplicatedJob: replicatedJob.nullish(),
        GlobalJob: z.object({}).nullish(),
      })
      .nullish(),
    /** Before API 1.25, networks were listed here instead of in TaskTemplate. Old services still use this field. */
    Networks: attachments,
    EndpointSpec: z.object({ Mode: text, Ports: list(portRecord) }).nullish(),
  }),
  PreviousSpec: z.object({}).nullish(),
  Endpoint: z.object({ Ports: list(portRecord) }).nullish(),
  UpdateStatus: z.object({ State: text, Message: text, StartedAt: time, CompletedAt: time }).nullish(),
  ServiceStatus: z
    .object({ RunningTasks: numberOrZero, DesiredTasks: numberOrZero, CompletedTasks: numberOrZero })
    .nullish(),
  JobStatus: z.object({ LastExecution: time }).nullish(),
})
type ServiceRecord = z.output<typeof serviceRecord>
const serviceRequirementsRecord = z.object({ Spec: z.object({ TaskTemplate: requirementsRecord }) })

const fingerprintRecord = z.object({
  ID: z.string().min(1),
  Version: version,
  ServiceStatus: z
    .object({ RunningTasks: numberOrZero, DesiredTasks: numberOrZero, CompletedTasks: numberOrZero })
    .nullish(),
})

/** Builds a fingerprint from the version and task counts, to detect changes without parsing the full service. */
export function getServiceFingerprint(raw: unknown): { readonly id: string; readonly mark: string } {
  const record = parseRecord(fingerprintRecord, raw, 'a service')
  const counts = record.ServiceStatus
  return {
    id: record.ID,
    mark: `${record.Version}/${counts?.RunningTasks ?? 0}/${counts?.DesiredTasks ?? 0}/${counts?.CompletedTasks ?? 0}`,
  }
}

/** @throws AppError `engine.failed` if `raw` is not a valid service */
export function normalizeService(raw: unknown): Service {
  const record = parseRecord(serviceRecord, raw, 'a service')
  const spec: ServiceSpec = recordOf(getPath(raw, 'Spec'))
  const template = record.Spec.TaskTemplate
  const mode = modeOf(record)
  const status = record.ServiceStatus
  const running = status?.RunningTasks ?? 0
  const completed = status?.CompletedTasks ?? 0
  const update = record.UpdateStatus
  const attached = template?.Networks.length ? template.Networks : record.Spec.Networks
  const memoryLimit = template?.Resources?.Limits?.MemoryBytes ?? 0
  const restartDelayMs = toMs(template?.RestartPolicy?.Delay) ?? DEFAULT_RESTART_DELAY_MS
  const stopGraceMs = toMs(template?.ContainerSpec?.StopGracePeriod) ?? DEFAULT_STOP_GRACE_MS
  const base = {
    id: record.ID,
    version: record.Version,
    name: record.Spec.Name,
    stack: stackOf(record.Spec.Labels),
    image: template?.ContainerSpec?.Image ?? template?.PluginSpec?.Remote ?? '',
    mode,
    restart: template?.RestartPolicy?.Condition ?? 'any',
    ...(template?.RestartPolicy?.MaxAttempts ? { maxAttempts: template.RestartPolicy.MaxAttempts } : {}),
    ...(restartDelayMs !== DEFAULT_RESTART_DELAY_MS && { restartDelayMs }),
    ...(stopGraceMs !== DEFAULT_STOP_GRACE_MS && { stopGraceMs }),
    running,
    // For a replicated job, Docker reports MaxConcurrent as the desired task count, even after the job
    // completes. Compute the count here instead.
    desired:
      mode.kind === 'replicated-job'
        ? Math.max(0, Math.min(mode.concurrent, mode.total - completed))
        : (status?.DesiredTasks ?? 0),
    completed,
    overdue: 0,
    restarts: 0,
    restartsAtLeast: false,
    crashLoop: null,
    update: {
      state: updateState.options.find((state) => state === update?.State) ?? 'none',
      message: update?.Message ?? '',
      startedAt: update?.StartedAt ?? null,
      completedAt: update?.CompletedAt ?? null,
    },
    ports: portsOf(record),
    networks: attached.map(({ Target }) => Target),
    aliases: Object.fromEntries(
      attached.flatMap(({ Target, Aliases }) => (Aliases.length === 0 ? [] : [[Target, Aliases]])),
    ),
    constraints: template?.Placement?.Constraints ?? [],
    needs: parseRecord(serviceRequirementsRecord, raw, 'a service').Spec.TaskTemplate,
    cpuLimit: template?.Resources?.Limits?.NanoCPUs ?? 0,
    ...(memoryLimit > 0 && { memoryLimit }),
    ...(record.Spec.EndpointSpec?.Mode === 'dnsrr' && { isDnsrr: true }),
    data: getServiceData(template?.ContainerSpec?.Mounts ?? [], spec),
    ...parseDatabase(record, raw),
    ...readExposureFacts(spec),
    ...readRouteFacts(spec),
    ...(isTraefik(template?.ContainerSpec?.Image ?? '') && {
      entryPoints: readEntryPoints(spec.TaskTemplate?.ContainerSpec),
    }),
    withoutData: [],
    ...healthCheckTimes(template?.ContainerSpec?.Healthcheck),
    spreadOver: (template?.Placement?.Preferences ?? []).flatMap(
      ({ Spread: spread }) => spread?.SpreadDescriptor ?? [],
    ),
    labels: record.Spec.Labels,
    canRollBack: record.PreviousSpec !== undefined && record.PreviousSpec !== null,
    reason: null,
    createdAt: record.CreatedAt,
    updatedAt: record.UpdatedAt,
  }
  return { ...base, health: serviceHealthOf(base) }
}

const toMs = (ns: number | null | undefined): number | null => (typeof ns === 'number' ? ns / 1e6 : null)

const specRecord = z.object({ Spec: z.unknown() })

/** For speed in large swarms, environment variables and commands are parsed only for database services. */
function parseDatabase({ Spec }: ServiceRecord, raw: unknown): { database?: DatabaseStorage } {
  if (databaseKindOf(imageOf(Spec), Spec.Labels) === null) return {}
  const database = databaseStorage(specRecord.parse(raw).Spec)
  return database === null ? {} : { database }
}

function healthCheckTimes(
  check: z.output<typeof healthCheck> | null | undefined,
): Pick<Service, 'healthCheckMs' | 'unhealthyAfterMs' | 'startPeriodMs'> {
  if (!check || check.Test[0] === 'NONE') return { healthCheckMs: 0 }
  const retriesNs = (check.Interval || 30e9) * (check.Retries || 3)
  return {
    healthCheckMs: (check.StartPeriod + retriesNs + (check.Timeout || 30e9)) / 1e6,
    unhealthyAfterMs: retriesNs / 1e6,
    ...(check.StartPeriod > 0 && { startPeriodMs: check.StartPeriod / 1e6 }),
  }
}

function modeOf(record: ServiceRecord): ServiceMode {
  const mode = record.Spec.Mode
  if (mode?.ReplicatedJob) {
    // If unset, use Docker's defaults: MaxConcurrent is 1, and TotalCompletions equals MaxConcurrent. Do not
    // default the total to 0, or the job would count as done before it has run.
    const concurrent = mode.ReplicatedJob.MaxConcurrent ?? 1
    return { kind: 'replicated-job', total: mode.ReplicatedJob.TotalCompletions ?? concurrent, concurrent }
  }
  if (mode?.GlobalJob) return { kind: 'global-job' }
  if (mode?.Global) return { kind: 'global' }
  return { kind: 'replicated', replicas: mode?.Replicated?.Replicas ?? 1 }
}

/** `Endpoint` has the ports that Docker assigned. Until it is filled in, use the ports from the spec. */
function portsOf(record: ServiceRecord): PublishedPort[] {
  const assigned = record.Endpoint?.Ports ?? []
  const ports = assigned.length > 0 ? assigned : (record.Spec.EndpointSpec?.Ports ?? [])
  return ports.map((port) => ({
    published: port.PublishedPort === 0 ? null : port.PublishedPort,
    target: port.TargetPort,
    protocol: port.Protocol,
    mode: port.PublishMode,
  }))
}
