// Docker API calls that read, create and delete secrets and configs.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import type { ObjectKind } from '#shared/model/swarm/secretOrConfig.ts'
import type { Engine } from '#core/docker/engine.ts'
import { parseRecord } from '#core/docker/fieldSchemas.ts'
import { createRawObject, removeObjectById } from '#core/docker/api/objects.ts'
import { inspectObject } from '#core/state/read/secretsAndConfigs.ts'
import { redactValue } from './secretOrConfigValue.ts'

const rawObject = z.looseObject({
  ID: z.string(),
  Version: z.looseObject({ Index: z.number() }),
  Spec: z.looseObject({ Name: z.string(), Labels: z.record(z.string(), z.string()).nullish() }),
})
export type RawObject = z.infer<typeof rawObject>

/** Throws AppError `engine.notFound` if the secret or config does not exist. */
export async function readObject(
  engine: Engine,
  kind: ObjectKind,
  reference: string,
  signal: AbortSignal,
): Promise<RawObject> {
  return parseRecord(rawObject, await inspectObject(engine, kind, reference, signal), `${kind} ${reference}`)
}

export interface NewObject {
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  readonly template: boolean
  /** The plugin that stores the secret. If omitted, the swarm stores it. */
  readonly driver?: string | undefined
  /** Empty if a driver provides the value. */
  readonly bytes: Buffer
}

const createResponse = z.looseObject({ ID: z.string() })

/**
 * Creates a secret or config and returns its ID. Throws AppError `object.name` if the name is
 * taken, and `engine.invalid` if Docker rejects the request. Error messages never contain the value.
 */
export async function postObject(
  engine: Engine,
  kind: ObjectKind,
  { name, labels, template, driver, bytes }: NewObject,
  signal: AbortSignal,
): Promise<string> {
  const body = {
    Name: name,
    Labels: labels,
    ...(driver === undefined ? { Data: bytes.toString('base64') } : { Driver: { Name: driver } }),
    ...(template ? { Templating: { Name: 'golang' } } : {}),
  }
  try {
    const response = await createRawObject(engine, kind, body, signal, { about: `${kind} ${name}` })
    return createResponse.parse(response).ID
  } catch (error) {
    if (error instanceof AppError && /already exists|name conflicts/i.test(error.message))
      throw nameTakenError(kind, name)
    throw addMayExistHint(kind, name, redactValue(error, bytes))
  }
}

/** If the connection was lost before Docker responded, adds a hint that the object may have been created. */
function addMayExistHint(kind: ObjectKind, name: string, error: unknown): unknown {
  if (!(error instanceof AppError) || error.code !== 'link.lost') return error
  return new AppError(error.code, error.message, {
    hint: `The ${kind} ${name} may have been created anyway. Check the list before you try again.`,
  })
}

export const nameTakenError = (kind: ObjectKind | 'network', name: string): AppError =>
  new AppError('object.name', `A ${kind} named ${name} already exists.`, { field: 'name' })

/** Throws AppError `engine.notFound` if the object does not exist, and `object.inUse` if a service uses it. */
export async function deleteObject(
  engine: Engine,
  kind: ObjectKind,
  { id, name }: { readonly id: string; readonly name: string },
  signal: AbortSignal,
): Promise<void> {
  try {
    await removeObjectById(engine, kind, id, signal, { about: `${kind} ${name}` })
  } catch (error) {
    if (error instanceof AppError && /is in use by/i.test(error.message)) {
      throw new AppError('object.inUse', error.message, { cause: error })
    }
    throw error
  }
}
