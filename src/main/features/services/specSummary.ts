// Extracts the fields that previews need from a raw service spec. Missing fields get Docker's defaults.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { ServiceData, TaskNeeds } from '#shared/model/swarm/service.ts'
import { recordOf } from '#shared/util/json.ts'
import { constraintsOf } from '#shared/services/dockerSpec.ts'
import { getServiceData, mountsRecord } from '#core/state/records/mountsRecord.ts'
import { requirementsRecord } from '#core/state/records/placementRequirementsRecord.ts'

const text = z
  .string()
  .nullish()
  .transform((value) => value ?? '')
const count = z
  .number()
  .nullish()
  .transform((value) => value ?? 0)
const policy = z
  .object({
    // Docker omits Parallelism if it is 0, which means that all tasks are updated at once.
    Parallelism: count,
    Delay: count,
    FailureAction: text,
    Monitor: count,
    Order: text,
  })
  .nullish()

const spec = z.object({
  TaskTemplate: z
    .object({
      ContainerSpec: z
        .object({
          Image: text,
          Env: z.array(z.string()).nullish(),
          Mounts: mountsRecord,
        })
        .nullish(),
      Placement: z.object({ Constraints: z.array(z.string()).nullish() }).nullish(),
    })
    .nullish(),
  UpdateConfig: policy,
  RollbackConfig: policy,
})
const specWithNeeds = z.object({ TaskTemplate: requirementsRecord })

export interface ChangePolicy {
  /** The number of tasks to update at a time. 0 means all tasks at once. */
  readonly parallelism: number
  readonly delayNs: number
  readonly monitorNs: number
  readonly onFailure: 'pause' | 'continue' | 'rollback'
  readonly order: 'stop-first' | 'start-first'
}

export interface SpecSummary extends ServiceData {
  readonly image: string
  readonly env: readonly string[]
  readonly constraints: readonly string[]
  readonly needs: TaskNeeds
  readonly volumes: readonly string[]
  readonly update: ChangePolicy
  readonly rollback: ChangePolicy
}

export function getSpec(service: unknown): unknown {
  if (typeof service === 'object' && service !== null && 'Spec' in service) return service.Spec
  throw new AppError('engine.failed', 'Docker returned an unexpected response for a service.')
}

/** @param raw Spec or PreviousSpec from the Docker API */
export function summarizeSpec(raw: unknown): SpecSummary {
  const parsed = spec.parse(raw)
  const container = parsed.TaskTemplate?.ContainerSpec
  const mounts = container?.Mounts ?? []
  return {
    image: container?.Image ?? '',
    env: container?.Env ?? [],
    constraints: constraintsOf(parsed),
    needs: specWithNeeds.parse(raw).TaskTemplate,
    ...getServiceData(mounts, recordOf(raw)),
    volumes: mounts.filter((mount) => mount.Type === 'volume').map((mount) => mount.Source),
    update: policyOf(parsed.UpdateConfig),
    rollback: policyOf(parsed.RollbackConfig),
  }
}

function policyOf(raw: z.output<typeof policy>): ChangePolicy {
  const action = raw?.FailureAction
  return {
    parallelism: raw ? raw.Parallelism : 1,
    delayNs: raw?.Delay ?? 0,
    monitorNs: raw?.Monitor || 5e9,
    onFailure: action === 'continue' || action === 'rollback' ? action : 'pause',
    order: raw?.Order === 'start-first' ? 'start-first' : 'stop-first',
  }
}
