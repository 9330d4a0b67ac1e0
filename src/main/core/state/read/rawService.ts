// Schemas for a service as Docker returns it. They validate only the fields that Swarmdeck's actions use, and
// preserve all other fields.
import { z } from 'zod'
import type { Engine } from '../../docker/engine.ts'
import { inspectService } from './services.ts'
import { parseRawObject } from '../../docker/fieldSchemas.ts'
import type { ServiceSpec } from '#shared/services/dockerSpec.ts'

const numeric = z.number()

/** A spec with the fields that every existing service has. */
export type RawSpec = ServiceSpec & {
  [Key in 'Name' | 'TaskTemplate' | 'Mode']: NonNullable<ServiceSpec[Key]>
}

export const rawSpec: z.ZodType<RawSpec> = z.looseObject({
  Name: z.string(),
  TaskTemplate: z.looseObject({
    ContainerSpec: z
      .looseObject({ Image: z.string().optional(), Env: z.array(z.string()).nullish() })
      .nullish(),
    Placement: z
      .looseObject({ Constraints: z.array(z.string()).nullish(), MaxReplicas: numeric.nullish() })
      .nullish(),
    ForceUpdate: numeric.nullish(),
  }),
  Mode: z.looseObject({
    Replicated: z.looseObject({ Replicas: numeric.nullish() }).nullish(),
    Global: z.looseObject({}).nullish(),
    ReplicatedJob: z.looseObject({}).nullish(),
    GlobalJob: z.looseObject({}).nullish(),
  }),
  UpdateConfig: z
    .looseObject({
      Parallelism: numeric.nullish(),
      Delay: numeric.nullish(),
      FailureAction: z.string().nullish(),
      Monitor: numeric.nullish(),
      MaxFailureRatio: numeric.nullish(),
      Order: z.string().nullish(),
    })
    .nullish(),
})

export const rawService = z.looseObject({
  ID: z.string(),
  Version: z.looseObject({ Index: numeric }),
  Spec: rawSpec,
  PreviousSpec: rawSpec.nullish(),
  UpdateStatus: z
    .looseObject({
      State: z.string().nullish(),
      StartedAt: z.string().nullish(),
      CompletedAt: z.string().nullish(),
      Message: z.string().nullish(),
    })
    .nullish(),
})
export type RawService = z.infer<typeof rawService>

/** Reads a service by ID or name. Throws AppError `engine.notFound` if it does not exist. */
export async function readService(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
): Promise<RawService> {
  return parseRawObject(rawService, await inspectService(engine, reference, signal), `service ${reference}`)
}

/** The desired replica count. Null unless the service is replicated. */
export const replicasOf = (spec: RawSpec): number | null =>
  spec.Mode.Replicated ? (spec.Mode.Replicated.Replicas ?? 1) : null
