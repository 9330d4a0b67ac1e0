// Table rows, labels and available actions for secrets and configs.
import type { ActionInput } from '#shared/actions/index.ts'
import type { SwarmObject } from '#shared/model/swarm/secretOrConfig.ts'
import { byVersion } from '#shared/swarm/secretAndConfigVersions.ts'

export interface ObjectRow {
  readonly object: SwarmObject
  /** All versions of this secret or config, newest first. Includes `object` itself. */
  readonly versions: readonly SwarmObject[]
}

/**
 * Creates one row per secret or config. Names that differ only in their version suffix, such as `token` and
 * `token_v2`, count as versions of the same secret or config.
 */
export function objectRows(objects: readonly SwarmObject[]): readonly ObjectRow[] {
  const versionGroups = new Map<string, SwarmObject[]>()
  for (const object of objects) {
    const key = `${object.kind} ${object.base}`
    versionGroups.set(key, [...(versionGroups.get(key) ?? []), object])
  }
  for (const versionGroup of versionGroups.values()) versionGroup.sort(byVersion)
  return objects.map((object) => ({
    object,
    versions: versionGroups.get(`${object.kind} ${object.base}`) ?? [object],
  }))
}

/** For example, `newest of 3` or `older version, 2 of 3`. Null if there is only one version. */
export function formatVersion({ object, versions }: ObjectRow): string | null {
  if (versions.length < 2) return null
  const index = versions.indexOf(object)
  return index === 0 ? `newest of ${versions.length}` : `older version, ${index + 1} of ${versions.length}`
}

export const isUsed = ({ users }: SwarmObject): boolean => users.length > 0

export const servicesOf = ({ users }: SwarmObject): readonly string[] => [
  ...new Set(users.map(({ service }) => service)),
]

/** Formats file permissions in octal, such as `0444`. */
export const formatFileMode = (mode: number | null): string =>
  mode === null ? '' : mode.toString(8).padStart(4, '0')

export function toRemoveAction(objects: readonly SwarmObject[]): ActionInput | null {
  const names = objects.map(({ name }) => name)
  const kinds = new Set(objects.map(({ kind }) => kind))
  if (kinds.size !== 1) return null
  return kinds.has('secret')
    ? { kind: 'secret.remove', secrets: names }
    : { kind: 'config.remove', configs: names }
}

export function getRemoveDisabledReason(objects: readonly SwarmObject[]): string | null {
  if (new Set(objects.map(({ kind }) => kind)).size > 1) return 'Select either secrets or configs, not both'
  const used = objects.find(isUsed)
  return used === undefined ? null : `${used.name} is used by ${servicesOf(used).join(', ')}`
}

export const getRotateDisabledReason = ({ driver }: SwarmObject): string | null =>
  driver === null ? null : `The secret’s value is stored by the plugin ${driver}`
