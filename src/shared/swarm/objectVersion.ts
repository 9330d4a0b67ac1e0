// Secrets and configs are versioned by name: `db_password_v2` and `db_password_v3` are versions of `db_password`.

export interface ObjectVersion {
  /** The name without its version, as in `db_password`. */
  readonly base: string
  /** 1 if the name has no version suffix. */
  readonly version: number
}

/** Only suffixes such as `_v2`, `-v2` and `.v2` are versions. A trailing number without the `v` is part of the name. */
export function versionOf(name: string): ObjectVersion {
  const found = /^(.+)[-_.]v(\d{1,6})$/.exec(name)
  const [, base, number] = found ?? []
  return base === undefined || number === undefined
    ? { base: name, version: 1 }
    : { base, version: Number(number) }
}

/** Returns the name that follows the highest version in `names`, such as `db_password_v3`. Uses the same separator as `name`. */
export function nextVersionName(name: string, names: readonly string[]): string {
  const { base } = versionOf(name)
  const taken = names.map(versionOf).filter((each) => each.base === base)
  const newest = Math.max(versionOf(name).version, ...taken.map(({ version }) => version))
  const separator = name === base ? '_' : name.charAt(base.length)
  return `${base}${separator}v${newest + 1}`
}

/** Sorts newest first. */
export const byVersion = (a: { readonly name: string }, b: { readonly name: string }): number =>
  versionOf(b.name).version - versionOf(a.name).version || a.name.localeCompare(b.name, 'en')
