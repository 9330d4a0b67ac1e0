// Parses a task from GET /tasks. The response has only service and node ids, so the caller supplies the names.
import { z } from 'zod'
import type { ServiceMode } from '#shared/model/swarm/service.ts'
import { taskState, type Task } from '#shared/model/swarm/task.ts'
import { cleanSource } from '#shared/storage/hostPaths.ts'
import { withoutMountPasswords } from '../health/mountFailure.ts'
import { taskPhaseOf } from '../taskPhase.ts'
import { oneOf, parseRecord, text, version } from '../../docker/fieldSchemas.ts'

const state = oneOf(taskState.options, 'new')

const taskRecord = z.object({
  ID: z.string().min(1),
  Version: version,
  CreatedAt: text,
  /** Missing in tasks that only attach a plain container to a network. */
  ServiceID: text,
  Slot: z.number().nullish(),
  NodeID: text,
  DesiredState: state,
  Spec: z
    .object({
      ContainerSpec: z
        .object({
          Image: text,
          Mounts: z.array(z.object({ Source: text, ReadOnly: z.boolean().nullish() })).nullish(),
        })
        .nullish(),
      Placement: z.object({ Constraints: z.array(z.string()).nullish() }).nullish(),
      PluginSpec: z.object({ Remote: text }).nullish(),
    })
    .nullish(),
  Status: z
    .object({
      Timestamp: text,
      State: state,
      Message: text,
      Err: text,
      ContainerStatus: z.object({ ContainerID: text, ExitCode: z.number().nullish() }).nullish(),
    })
    .nullish(),
})

export interface TaskNames {
  readonly service: (id: string) => { readonly name: string; readonly mode: ServiceMode } | undefined
  readonly nodeName: (id: string) => string | undefined
  /** If omitted, all nodes are assumed to be up. */
  readonly isNodeDown?: (id: string) => boolean
  /**
   * Deduplicates strings that many tasks repeat, such as the image name. This saves memory in swarms with
   * 100,000 tasks.
   */
  readonly shared?: (text: string) => string
}

export const NO_NAMES: TaskNames = { service: () => undefined, nodeName: () => undefined }

/**
 * Null if the task belongs to no service.
 * @throws AppError `engine.failed` if `raw` is not a valid task
 */
export function normalizeTask(raw: unknown, names: TaskNames): Task | null {
  const record = parseRecord(taskRecord, raw, 'a task')
  if (record.ServiceID === '') return null
  const service = names.service(record.ServiceID)
  const shared = names.shared ?? String
  const nodeId = record.NodeID === '' ? null : shared(record.NodeID)
  // The slots of a replicated job start at 0, but Docker omits `Slot` if it is 0.
  const slot = service?.mode.kind === 'replicated-job' ? (record.Slot ?? 0) : (record.Slot ?? null)
  const status = record.Status
  const currentState = status?.State ?? 'new'
  const container = status?.ContainerStatus
  const containerId =
    container?.ContainerID === undefined || container.ContainerID === '' ? null : container.ContainerID
  const hasExited = currentState === 'complete' || currentState === 'failed' || currentState === 'shutdown'
  const serviceName = service?.name ?? record.ServiceID.slice(0, 12)
  const suffix = slot ?? (nodeId === null ? null : (names.nodeName(nodeId) ?? nodeId.slice(0, 12)))
  const error = status?.Err ?? ''
  const sources = (record.Spec?.ContainerSpec?.Mounts ?? []).flatMap(({ Source, ReadOnly }) =>
    Source === '' || ReadOnly === true ? [] : shared(cleanSource(Source)),
  )
  return {
    id: record.ID,
    version: record.Version,
    // Use `join` to save memory. V8 stores its result as one flat string, but would keep the three parts of a
    // template literal as separate strings.
    name: suffix === null ? serviceName : [serviceName, suffix].join('.'),
    serviceId: shared(record.ServiceID),
    slot,
    nodeId,
    state: currentState,
    desiredState: record.DesiredState,
    phase: taskPhaseOf(
      currentState,
      record.DesiredState,
      nodeId !== null && names.isNodeDown?.(nodeId) === true,
    ),
    message: status?.Message ?? '',
    error: error === '' ? null : withoutMountPasswords(error),
    exitCode: hasExited && containerId !== null ? (container?.ExitCode ?? 0) : null,
    containerId,
    image: shared(record.Spec?.ContainerSpec?.Image ?? record.Spec?.PluginSpec?.Remote ?? ''),
    restarts: 0,
    startedAt: currentState === 'running' ? (status?.Timestamp ?? null) : null,
    since: status?.Timestamp === undefined || status.Timestamp === '' ? record.CreatedAt : status.Timestamp,
    createdAt: record.CreatedAt,
    ...(sources.length > 0 && {
      storage: { sources, constraints: record.Spec?.Placement?.Constraints ?? [] },
    }),
  }
}
