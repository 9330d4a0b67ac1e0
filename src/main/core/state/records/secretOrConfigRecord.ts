// Parses secrets and configs, and the references to them in service specs.
import { z } from 'zod'
import type { ObjectKind, ObjectUser, SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { TEMPORARY_LABEL } from '#shared/model/swarm/service.ts'
import { versionOf } from '#shared/swarm/secretAndConfigVersions.ts'
import { labelMap, list, parseRecord, stackOf, text, numberOrZero } from '../../docker/fieldSchemas.ts'

const driver = z.object({ Name: text }).nullish()
const objectRecord = z.object({
  ID: z.string().min(1),
  CreatedAt: text,
  UpdatedAt: text,
  Spec: z.object({ Name: text, Labels: labelMap, Data: text, Driver: driver, Templating: driver }),
})

/**
 * Parses an entry of GET /secrets or /configs.
 * @throws AppError `engine.failed` if it is invalid
 */
export function normalizeObject(kind: ObjectKind, raw: unknown): Omit<SwarmObject, 'users' | 'rollbacks'> {
  const { ID, CreatedAt, UpdatedAt, Spec } = parseRecord(objectRecord, raw, `a ${kind}`)
  return {
    kind,
    id: ID,
    name: Spec.Name,
    ...versionOf(Spec.Name),
    labels: Spec.Labels,
    stack: stackOf(Spec.Labels),
    driver: Spec.Driver?.Name || null,
    templating: Spec.Templating?.Name || null,
    bytes: kind === 'config' ? Buffer.byteLength(Spec.Data, 'base64') : null,
    createdAt: CreatedAt,
    updatedAt: UpdatedAt,
  }
}

/** The config's content, still base64-encoded. */
export const configData = (raw: unknown): string => parseRecord(objectRecord, raw, 'a config').Spec.Data

const file = z.object({ Name: text, UID: text, GID: text, Mode: numberOrZero }).nullish()
const consumerSpec = z.object({
  Name: text,
  Labels: labelMap,
  TaskTemplate: z
    .object({
      ContainerSpec: z
        .object({
          Secrets: list(z.object({ SecretID: text, File: file })),
          Configs: list(z.object({ ConfigID: text, File: file })),
          Privileges: z.object({ CredentialSpec: z.object({ Config: text }).nullish() }).nullish(),
        })
        .nullish(),
    })
    .nullish(),
})
const consumerRecord = z.object({
  ID: z.string().min(1),
  UpdateStatus: z.object({ State: text }).nullish(),
  Spec: consumerSpec,
  PreviousSpec: consumerSpec.nullish(),
})

export interface ObjectUse {
  /** The id of the secret or config. */
  readonly id: string
  readonly user: ObjectUser
  /** True if the reference is in the previous spec, which a rollback would restore. */
  readonly isPreviousSpec: boolean
}

/**
 * Lists the secrets or configs that a service refers to in its current and previous specs.
 * @param raw an entry of GET /services
 */
export function objectUses(kind: ObjectKind, raw: unknown): readonly ObjectUse[] {
  const { ID, Spec, PreviousSpec, UpdateStatus } = parseRecord(consumerRecord, raw, 'a service')
  // The temporary service that reads secrets must not be rotated, or listed as a user.
  if (TEMPORARY_LABEL in Spec.Labels) return []
  const paused = UpdateStatus?.State === 'paused'
  return [Spec, ...(PreviousSpec ? [PreviousSpec] : [])].flatMap((spec) => {
    const container = spec.TaskTemplate?.ContainerSpec
    const files =
      kind === 'secret'
        ? (container?.Secrets ?? []).map(({ SecretID, File }) => ({ id: SecretID, File }))
        : (container?.Configs ?? []).map(({ ConfigID, File }) => ({ id: ConfigID, File }))
    const credential = kind === 'config' ? (container?.Privileges?.CredentialSpec?.Config ?? '') : ''
    const use = (id: string, as: Pick<ObjectUser, 'target' | 'uid' | 'gid' | 'mode'>): ObjectUse => ({
      id,
      user: { serviceId: ID, service: spec.Name, stack: stackOf(spec.Labels), ...as, paused },
      isPreviousSpec: spec !== Spec,
    })
    return [
      // A config reference without a file is a Windows credential spec, which is handled below.
      ...files.flatMap(({ id, File }) =>
        File ? use(id, { target: File.Name, uid: File.UID, gid: File.GID, mode: File.Mode }) : [],
      ),
      ...(credential === ''
        ? []
        : [use(credential, { target: 'credential spec', uid: '', gid: '', mode: null })]),
    ]
  })
}
