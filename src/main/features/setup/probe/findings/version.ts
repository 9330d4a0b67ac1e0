const parseVersion = (version: string): number[] =>
  version.split('.').map((part) => Number.parseInt(part, 10) || 0)

/** Returns a negative number if `one` is older. */
export function compareVersions(one: string, other: string): number {
  const [left, right] = [parseVersion(one), parseVersion(other)]
  for (let i = 0; i < Math.max(left.length, right.length); i += 1) {
    const difference = (left[i] ?? 0) - (right[i] ?? 0)
    if (difference !== 0) return difference
  }
  return 0
}

export const isVersionBelow = (version: string, minimum: string): boolean =>
  compareVersions(version, minimum) < 0

/** Returns the major version, without the gap between 20.10 and 23: 20.10 becomes 22, and older releases become 21. */
export const releaseIndex = (version: string): number => {
  const [major = 0] = parseVersion(version)
  return major >= 23 ? major : major >= 20 ? 22 : 21
}
