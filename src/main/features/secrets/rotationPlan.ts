// What rotating a secret or config comes to: the new version's name, who moves, what stays and what goes. Pure.
import { byName } from '../../../shared/text/byName.ts'
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { ObjectKind, ObjectUser, SwarmObject } from '../../../shared/model/swarmObject.ts'
import { byVersion, nextVersionName } from '../../../shared/swarm/objectVersion.ts'
import { stackLabel } from '../../core/docker/fields.ts'

export type RotateAction = ActionOf<'secret.rotate' | 'config.rotate'>

export interface Mover {
  readonly id: string
  readonly name: string
  readonly stack: string | null
  /** Each of its references to another version than `to`. None: it uses that already, but its update to it is paused. */
  readonly uses: ReadonlyArray<{ readonly from: string; readonly user: ObjectUser }>
}

export interface RotationPlan {
  readonly kind: ObjectKind
  /** The one that was asked about: its labels and template go on. */
  readonly from: SwarmObject
  /** The name of the version that all services use in the end. */
  readonly to: string
  /** It is there already: nothing is made. */
  readonly existing: SwarmObject | null
  readonly movers: readonly Mover[]
  /** Versions that stay besides `to`: first those that services use until now, then the newest. */
  readonly kept: readonly SwarmObject[]
  /** Versions that go, once nobody uses them. */
  readonly pruned: readonly SwarmObject[]
  /** Of the same name but for the version, and perhaps things of their own: their services stay with them. */
  readonly apart: readonly SwarmObject[]
}

/**
 * What a rotation makes bears the name of the first version. Names alone do not tell: api-v1 and api-v2 may be two
 * generations that run side by side.
 */
export const firstLabel = 'swarmdeck.version-of'
export const firstOf = ({ name, labels }: SwarmObject): string => labels[firstLabel] ?? name

/**
 * The labels that go on to the new version. Not the stack's: its file can only name that version as external, and what
 * bears the label is removed with the stack.
 */
export const labelsOn = ({ labels }: SwarmObject): ReadonlyArray<readonly [string, string]> =>
  Object.entries(labels).filter(([key]) => key !== firstLabel && key !== stackLabel)

/**
 * Moves who uses the one that was asked about, or what a rotation made of the same; all versions' services only where one
 * version is asked for by itself. @param all every object of the kind. Errors: `engine.notFound`, `input.invalid` for what cannot be rotated.
 */
export function planRotation(action: RotateAction, all: readonly SwarmObject[]): RotationPlan {
  const kind = action.kind === 'secret.rotate' ? 'secret' : 'config'
  const reference = action.kind === 'secret.rotate' ? action.secret : action.config
  const from = find(kind, all, reference)
  if (from.driver !== null) {
    throw new AppError('input.invalid', `${from.name} is kept by the plugin ${from.driver}.`, {
      field: kind,
      hint: 'Rotate it where that plugin takes it from, then restart the services.',
    })
  }
  const family = all.filter(({ base }) => base === from.base)
  const existing = action.data.from === 'version' ? find(kind, family, action.data.name) : null
  const to =
    existing?.name ??
    nextVersionName(
      from.name,
      all.map(({ name }) => name),
    )
  if (to.length > 64) {
    throw new AppError('input.invalid', `${to} is longer than the 64 characters that a name may have.`, {
      field: kind,
      hint: 'Create one with a shorter name and give it to the services.',
    })
  }
  // What services run with now is what one goes back to, also where a newer version was made and never used.
  const isSame = (each: SwarmObject): boolean => firstOf(each) === firstOf(from)
  const rest = family.filter(({ name }) => name !== to)
  const others = rest
    .filter((each) => isSame(each) || existing === from)
    .sort((a, b) => Number(b.users.length > 0) - Number(a.users.length > 0) || byVersion(a, b))
  const movers = moversOf(others, existing)
  const moving = new Set(movers.map(({ name }) => name))
  // A service that moves is rolled back to what it uses now; any other may still need an older one.
  const pruned = others
    .slice(action.keep)
    .filter((each) => isSame(each) && each.rollbacks.every((name) => moving.has(name)))
  return {
    kind,
    from,
    to,
    existing,
    movers,
    kept: others.filter((each) => !pruned.includes(each)),
    pruned,
    apart: rest.filter((each) => !others.includes(each) && each.users.length > 0),
  }
}

function moversOf(versions: readonly SwarmObject[], to: SwarmObject | null): Mover[] {
  const movers = new Map<string, Mover>()
  for (const { name: from, users } of versions) {
    for (const user of users) {
      const known = movers.get(user.serviceId)
      const { serviceId: id, service: name, stack } = user
      movers.set(id, { id, name, stack, uses: [...(known?.uses ?? []), { from, user }] })
    }
  }
  for (const { serviceId: id, service: name, stack, paused } of to?.users ?? []) {
    if (paused && !movers.has(id)) movers.set(id, { id, name, stack, uses: [] })
  }
  return [...movers.values()].sort((a, b) => byName(a.name, b.name))
}

function find(kind: ObjectKind, all: readonly SwarmObject[], reference: string): SwarmObject {
  const found = all.find(({ name }) => name === reference) ?? all.find(({ id }) => id === reference)
  if (found !== undefined) return found
  throw new AppError('engine.notFound', `There is no ${kind} ${reference}.`)
}
