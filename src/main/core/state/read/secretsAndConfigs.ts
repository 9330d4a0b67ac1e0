// Reads secrets and configs, with the services that use them.
import { byName } from '#shared/text/naturalSort.ts'
import { AppError } from '#shared/errors.ts'
import type { ObjectKind, SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import type { Engine } from '../../docker/engine.ts'
import { isIdPrefix } from './nodes.ts'
import { collectFromServices } from './rawServices.ts'
import { listRawObjects, inspectObjectById } from '../../docker/api/objects.ts'
import { configData, normalizeObject, objectUses } from '../records/secretOrConfigRecord.ts'

/**
 * Returns a function that looks up which services use a secret or config. The result also lists the services
 * that would use it after a rollback.
 */
async function readUses(
  engine: Engine,
  kind: ObjectKind,
  signal: AbortSignal,
): Promise<(id: string) => Pick<SwarmObject, 'users' | 'rollbacks'>> {
  const uses = Map.groupBy(
    await collectFromServices(engine, (raw) => objectUses(kind, raw), signal),
    ({ id }) => id,
  )
  return (id) => {
    const all = uses.get(id) ?? []
    const users = all
      .flatMap(({ user, isPreviousSpec }) => (isPreviousSpec ? [] : user))
      .sort((a, b) => byName(a.service, b.service))
    const currentUsers = new Set(users.map(({ service }) => service))
    const referencing = new Set(all.map(({ user }) => user.service))
    return { users, rollbacks: [...referencing].filter((name) => !currentUsers.has(name)).sort(byName) }
  }
}

/** Lists all secrets or all configs, sorted by name, with the services that use them. */
export async function listObjects(
  engine: Engine,
  kind: ObjectKind,
  signal: AbortSignal,
): Promise<SwarmObject[]> {
  const [raw, usesOf] = await Promise.all([
    listRawObjects(engine, kind, signal),
    readUses(engine, kind, signal),
  ])
  return raw
    .map((each) => normalizeObject(kind, each))
    .map((each) => ({ ...each, ...usesOf(each.id) }))
    .sort((a, b) => byName(a.name, b.name))
}

/** Reads a secret or config by ID or name. Throws AppError `engine.notFound` if it does not exist. */
export async function getObject(
  engine: Engine,
  kind: ObjectKind,
  reference: string,
  signal: AbortSignal,
): Promise<SwarmObject> {
  const raw = await inspectObject(engine, kind, reference, signal)
  const object = normalizeObject(kind, raw)
  return { ...object, ...(await readUses(engine, kind, signal))(object.id) }
}

/** Returns Docker's inspect output for a secret or config. Throws AppError `engine.notFound` if it does not exist. */
export async function inspectObject(
  engine: Engine,
  kind: ObjectKind,
  reference: string,
  signal: AbortSignal,
): Promise<unknown> {
  const subject = `${kind} ${reference}`
  const raw = await inspectObjectById(engine, kind, reference, signal)
  const { id, name } = normalizeObject(kind, raw)
  // Verify the match. Docker accepts any ID prefix, so a mistyped name could match the ID of another object.
  if (id === reference || name === reference || isIdPrefix(id, reference)) return raw
  throw new AppError('engine.notFound', `There is no ${subject}.`)
}

/** Throws AppError `engine.notFound` if the config does not exist. */
export async function readConfig(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
): Promise<{ readonly name: string; readonly base64: string }> {
  const raw = await inspectObject(engine, 'config', reference, signal)
  return { name: normalizeObject('config', raw).name, base64: configData(raw) }
}
