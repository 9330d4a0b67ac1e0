import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { ObjectKind, SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import type { Engine } from '#core/docker/engine.ts'
import { listObjects } from '#core/state/read/secretsAndConfigs.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { pluralize, formatList } from '#core/actions/previewText.ts'
import { deleteObject } from './secretAndConfigRequests.ts'

export type RemoveObjectsAction = ActionOf<'secret.remove' | 'config.remove'>

/**
 * Checks that all objects exist and are unused before removing any. If an object is in use, the error lists
 * its services in `details.users`. If the removal fails partway, the error lists the objects that were
 * already removed.
 */
export async function removeSecretsOrConfigs(
  engine: Engine,
  action: RemoveObjectsAction,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const kind = action.kind === 'secret.remove' ? 'secret' : 'config'
  const references = action.kind === 'secret.remove' ? action.secrets : action.configs
  const found = resolveObjects(kind, await listObjects(engine, kind, signal), references)
  assertUnused(kind, found)
  const removed: string[] = []
  for (const object of found) {
    try {
      await deleteObject(engine, kind, object, signal)
      removed.push(object.name)
    } catch (error) {
      if (!(error instanceof AppError) || removed.length === 0) throw error
      throw new AppError(error.code, `${error.message} Already removed: ${formatList(removed, 20)}.`, {
        hint: error.hint,
        cause: error,
      })
    }
  }
  const names = found.map(({ name }) => name)
  const [only] = found
  return {
    target:
      found.length === 1 && only !== undefined
        ? { kind, id: only.id, name: only.name }
        : { kind, id: null, name: pluralize(found.length, kind) },
    follow: {
      kind: 'nothing',
      detail: `${formatList(names)} ${names.length === 1 ? 'was' : 'were'} removed`,
    },
    warnings: [],
    undo: null,
    action: action.kind === 'secret.remove' ? { ...action, secrets: names } : { ...action, configs: names },
  }
}

/** Finds objects by name or ID, without duplicates. Throws AppError `engine.notFound` if an object does not exist. */
export function resolveObjects(
  kind: ObjectKind,
  all: readonly SwarmObject[],
  references: readonly string[],
): readonly SwarmObject[] {
  const found = references.map((reference) => {
    const object = all.find(({ name }) => name === reference) ?? all.find(({ id }) => id === reference)
    if (object === undefined) throw new AppError('engine.notFound', `There is no ${kind} “${reference}”.`)
    return object
  })
  return [...new Set(found)]
}

/**
 * Throws AppError `object.inUse` if any object is in use. The error lists the services that use
 * each object.
 */
export function assertUnused(kind: ObjectKind, objects: readonly SwarmObject[]): void {
  const used = objects.filter(({ users }) => users.length > 0)
  const [first] = used
  if (first === undefined) return
  const formatUsers = (object: SwarmObject): string =>
    formatList([...new Set(object.users.map(({ service }) => service))], 6)
  const message =
    used.length === 1
      ? `The ${kind} ${first.name} is used by ${formatUsers(first)}.`
      : `${used.length} of these ${kind}s are in use: ${used.map((each) => `${each.name} (used by ${formatUsers(each)})`).join('; ')}.`
  throw new AppError('object.inUse', message, {
    details: {
      users: Object.fromEntries(used.map(({ name, users }) => [name, users.map(({ service }) => service)])),
    },
  })
}
