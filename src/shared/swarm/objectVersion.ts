// Versions of secrets and configs by name: `db_password`, `db_password_v2`, `db_password_v3` are one thing. Pure.

export interface ObjectVersion {
  /** The name without its version, as in `db_password`. */
  readonly base: string
  /** 1 where the name says none. */
  readonly version: number
}

/** Only `_v2`, `-v2` and `.v2` count: a plain number may mean anything. */
export function versionOf(name: string): ObjectVersion {
  const found = /^(.+)[-_.]v(\d{1,6})$/.exec(name)
  const [, base, number] = found ?? []
  return base === undefined || number === undefined
    ? { base: name, version: 1 }
    : { base, version: Number(number) }
}

/** The name of the version after the newest of `names`, as in `db_password_v3`; written as `name` writes it. */
export function nextVersionName(name: string, names: readonly string[]): string {
  const { base } = versionOf(name)
  const taken = names.map(versionOf).filter((each) => each.base === base)
  const newest = Math.max(versionOf(name).version, ...taken.map(({ version }) => version))
  const separator = name === base ? '_' : name.charAt(base.length)
  return `${base}${separator}v${newest + 1}`
}

/** The newest first. */
export const byVersion = (a: { readonly name: string }, b: { readonly name: string }): number =>
  versionOf(b.name).version - versionOf(a.name).version || a.name.localeCompare(b.name, 'en')
