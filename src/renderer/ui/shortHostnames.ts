// Shortens hostnames to the part that differs, so that they fit in a cell.

interface NamedHost {
  readonly id: string
  readonly hostname: string
}

/**
 * Removes the domain and the common prefix from hostnames: `demo-node1` and `demo-node2` become `node1` and
 * `node2`. The last segment of a name is always kept.
 */
export function stripCommonPrefix(nodes: readonly NamedHost[]): ReadonlyMap<string, string> {
  const hosts = nodes.map(({ id, hostname }) => ({
    id,
    words: (hostname.split('.', 1)[0] ?? hostname).split('-'),
  }))
  const [first] = hosts
  let commonSegmentCount = 0
  if (first !== undefined && hosts.length > 1) {
    while (
      commonSegmentCount < first.words.length - 1 &&
      hosts.every(
        ({ words }) =>
          words.length > commonSegmentCount + 1 &&
          words[commonSegmentCount] === first.words[commonSegmentCount],
      )
    ) {
      commonSegmentCount += 1
    }
  }
  return new Map(hosts.map(({ id, words }) => [id, words.slice(commonSegmentCount).join('-')]))
}
