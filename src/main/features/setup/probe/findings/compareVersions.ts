const parseVersion = (version: string): number[] =>
  version.split('.').map((part) => Number.parseInt(part, 10) || 0)

/** Compares two versions for sorting. The result is negative if the first version is older. */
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

/**
 * Converts a Docker version to a number that increases by 1 with each major release. Docker jumped from 20.10
 * to 23, so 20.10 maps to 22. All older releases map to 21.
 */
export const releaseIndex = (version: string): number => {
  const [major = 0] = parseVersion(version)
  return major >= 23 ? major : major >= 20 ? 22 : 21
}
