// Plans a rotation: the name of the new version, the services to update, and the versions to keep or remove.
import { byName } from '#shared/text/naturalSort.ts'
import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { ObjectKind, ObjectUser, SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { byVersion, nextVersionName } from '#shared/swarm/secretAndConfigVersions.ts'
import { STACK_LABEL } from '#shared/util/dockerLabels.ts'
import type { StackFileRotation } from '#core/actions/actionTools.ts'

export type RotateAction = ActionOf<'secret.rotate' | 'config.rotate'>

export interface AffectedService {
  readonly id: string
  readonly name: string
  readonly stack: string | null
  /**
   * The service's references to old versions. Empty if the service's spec already has the new version but the
   * update is paused.
   */
  readonly uses: ReadonlyArray<{ readonly from: string; readonly user: ObjectUser }>
}

export interface RotationPlan {
  readonly kind: ObjectKind
  /** The object being rotated. The new version inherits its labels and template driver. */
  readonly from: SwarmObject
  /** The name of the version that the services switch to. */
  readonly to: string
  /** The version named by `to`, if it already exists. Null if the rotation has to create it. */
  readonly existing: SwarmObject | null
  readonly affected: readonly AffectedService[]
  /**
   * The old versions to keep. Versions in use are listed first, followed by the rest from newest to oldest.
   */
  readonly kept: readonly SwarmObject[]
  /** Versions to remove once they are unused. */
  readonly pruned: readonly SwarmObject[]
  /**
   * Objects whose names look like versions of this object, but that may be unrelated. Services that use them
   * are not updated.
   */
  readonly unrelated: readonly SwarmObject[]
  /** The rotations of a certificate's keys. They affect no other services, and are part of the same updates. */
  readonly keys?: readonly RotationPlan[]
}

/**
 * Each version that a rotation creates has this label, set to the name of the original secret or config.
 * Similar names are not enough to identify versions: api-v1 and api-v2 may be unrelated objects.
 */
export const versionOfLabel = 'swarmdeck.version-of'
/** Records which versions hold a password that the database no longer accepts. */
export const PASSWORD_LABEL = 'swarmdeck.password'
export const getOriginalName = ({ name, labels }: SwarmObject): string => labels[versionOfLabel] ?? name

/**
 * Returns the labels to copy to a new version. The stack label is left out, because the new version is
 * external to the stack and must not be deleted when the stack is removed.
 */
export const getInheritedLabels = ({ labels }: SwarmObject): ReadonlyArray<readonly [string, string]> =>
  Object.entries(labels).filter(([key]) => ![versionOfLabel, PASSWORD_LABEL, STACK_LABEL].includes(key))

/**
 * Plans an update for every service that uses any version of the secret or config. Throws if the object does
 * not exist or cannot be rotated.
 * Rotating an object to itself is a special case: it replaces every object with the same base name, even
 * objects that no rotation created.
 * @param all all secrets or all configs in the swarm, depending on the action
 */
export function planRotation(action: RotateAction, all: readonly SwarmObject[]): RotationPlan {
  const kind = action.kind === 'secret.rotate' ? 'secret' : 'config'
  const reference = action.kind === 'secret.rotate' ? action.secret : action.config
  const from = findObject(kind, all, reference)
  if (from.driver !== null) {
    throw new AppError('input.invalid', `${from.name} is stored by the plugin ${from.driver}.`, {
      field: kind,
      hint: 'Change the value in the external store that the plugin uses, then restart the services.',
    })
  }
  const sameBaseObjects = all.filter(({ base }) => base === from.base)
  const existing = action.data.from === 'version' ? findObject(kind, sameBaseObjects, action.data.name) : null
  const to =
    existing?.name ??
    nextVersionName(
      from.name,
      all.map(({ name }) => name),
    )
  if (to.length > 64) {
    throw new AppError('input.invalid', `The name ${to} exceeds the limit of 64 characters.`, {
      field: kind,
      hint: 'Create a replacement with a shorter name and add it to the services.',
    })
  }
  const hasSameOrigin = (each: SwarmObject): boolean => getOriginalName(each) === getOriginalName(from)
  const rest = sameBaseObjects.filter(({ name }) => name !== to)
  // Sorted by priority: the first `action.keep` versions are kept. Versions now in use come first, regardless
  // of age, because a rollback after the rotation would need them.
  const oldVersions = rest
    .filter((each) => hasSameOrigin(each) || existing === from)
    .sort((a, b) => Number(b.users.length > 0) - Number(a.users.length > 0) || byVersion(a, b))
  const affected = findAffectedServices(oldVersions, existing)
  const affectedNames = new Set(affected.map(({ name }) => name))
  // A pipeline needs the version that came from its file, to tell an outdated file from a new value.
  const fromFile = (each: SwarmObject): boolean => kind === 'secret' && action.keep > 0 && each.stack !== null
  // Keep old versions that a service outside this rotation still needs for a rollback.
  const pruned = oldVersions
    .slice(action.keep)
    .filter((each) => !fromFile(each))
    .filter((each) => hasSameOrigin(each) && each.rollbacks.every((name) => affectedNames.has(name)))
  return {
    kind,
    from,
    to,
    existing,
    affected,
    kept: oldVersions.filter((each) => !pruned.includes(each)),
    pruned,
    unrelated: rest.filter((each) => !oldVersions.includes(each) && each.users.length > 0),
  }
}

/** Includes the stacks that an earlier, stopped rotation already switched. */
export const listStacks = ({ affected, existing }: RotationPlan): string[] => [
  ...new Set([...affected, ...(existing?.users ?? [])].flatMap(({ stack }) => stack ?? [])),
]

export const toFileRotation = (
  { kind, kept, pruned, to, keys = [] }: RotationPlan,
  stackFile: boolean,
): StackFileRotation => ({
  kind,
  from: [...kept, ...pruned].map(({ name }) => name),
  to,
  keys: keys.map((each) => toFileRotation(each, stackFile)),
  stackFile,
})

/** The versions that exist before the rotation. */
export const listVersions = ({ existing, kept, pruned }: RotationPlan): SwarmObject[] =>
  [existing ?? [], kept, pruned].flat()

export const withKeys = (plan: RotationPlan): RotationPlan[] => [plan, ...(plan.keys ?? [])]

function findAffectedServices(versions: readonly SwarmObject[], to: SwarmObject | null): AffectedService[] {
  const affected = new Map<string, AffectedService>()
  for (const { name: from, users } of versions) {
    for (const user of users) {
      const existingEntry = affected.get(user.serviceId)
      const { serviceId: id, service: name, stack } = user
      affected.set(id, { id, name, stack, uses: [...(existingEntry?.uses ?? []), { from, user }] })
    }
  }
  for (const { serviceId: id, service: name, stack, paused } of to?.users ?? []) {
    if (paused && !affected.has(id)) affected.set(id, { id, name, stack, uses: [] })
  }
  return [...affected.values()].sort((a, b) => byName(a.name, b.name))
}

function findObject(kind: ObjectKind, all: readonly SwarmObject[], reference: string): SwarmObject {
  const found = all.find(({ name }) => name === reference) ?? all.find(({ id }) => id === reference)
  if (found !== undefined) return found
  throw new AppError('engine.notFound', `There is no ${kind} “${reference}”.`)
}
