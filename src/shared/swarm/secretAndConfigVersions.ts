// Secrets and configs are versioned by name: `db_password_v2` and `db_password_v3` are versions of `db_password`.

export interface ObjectVersion {
  /** The name without its version, as in `db_password`. */
  readonly base: string
  /** 1 if the name has no version suffix. */
  readonly version: number
}

/** Recognizes suffixes such as `_v2`, `-v2` and `.v2`. A trailing number without `v` is part of the base name. */
export function versionOf(name: string): ObjectVersion {
  const found = /^(.+)[-_.]v(\d{1,6})$/.exec(name)
  const [, base, number] = found ?? []
  return base === undefined || number === undefined
    ? { base: name, version: 1 }
    : { base, version: Number(number) }
}

/**
 * Returns the name for the next version, such as `db_password_v3` if the highest version in `names` is
 * `db_password_v2`. The suffix uses the same separator as `name`.
 */
export function nextVersionName(name: string, names: readonly string[]): string {
  const { base } = versionOf(name)
  const existingVersions = names.map(versionOf).filter((each) => each.base === base)
  const newest = Math.max(versionOf(name).version, ...existingVersions.map(({ version }) => version))
  const separator = name === base ? '_' : name.charAt(base.length)
  return `${base}${separator}v${newest + 1}`
}

/** Sorts newest first. */
export const byVersion = (a: { readonly name: string }, b: { readonly name: string }): number =>
  versionOf(b.name).version - versionOf(a.name).version || a.name.localeCompare(b.name, 'en')

export function isLaterVersion(name: string, other: string): boolean {
  const [candidate, first] = [versionOf(name), versionOf(other)]
  return candidate.base === first.base && candidate.version > first.version
}
