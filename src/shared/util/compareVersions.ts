type Version = string | readonly number[]

const toNumbers = (version: Version): readonly number[] =>
  typeof version === 'string' ? version.split('.').map((part) => Number.parseInt(part, 10) || 0) : version

/**
 * Negative if the first version is older. A missing component counts as 0, and a suffix such as `+dfsg1` is ignored.
 * @param depth how many components to compare
 */
export function compareVersions(one: Version, other: Version, depth?: number): number {
  const [left, right] = [toNumbers(one), toNumbers(other)]
  for (let i = 0; i < (depth ?? Math.max(left.length, right.length)); i += 1) {
    const difference = (left[i] ?? 0) - (right[i] ?? 0)
    if (difference !== 0) return difference
  }
  return 0
}

export const isVersionBelow = (version: string, minimum: string): boolean =>
  compareVersions(version, minimum) < 0
