// Finds DNS names that are used by services from different stacks on the same network. Such a name is
// ambiguous: it can resolve to any of those services.

export interface NamedService {
  readonly name: string
  readonly stack: string | null
  /** The aliases on each network, by network ID. */
  readonly aliases: Readonly<Record<string, readonly string[]>>
}

export interface DnsNameConflict {
  readonly network: string
  readonly name: string
  /** Service names. */
  readonly services: readonly string[]
}

/**
 * Services within one stack are assumed to share a name on purpose, so that is not a conflict.
 * @param idOf resolves a network to its ID, because services can also refer to a network by name
 */
export function findDnsNameConflicts(
  services: Iterable<NamedService>,
  idOf: (network: string) => string = (network) => network,
): DnsNameConflict[] {
  const byNetwork = new Map<string, Map<string, NamedService[]>>()
  for (const service of services) {
    for (const [target, aliases] of Object.entries(service.aliases)) {
      const network = idOf(target)
      const names = byNetwork.get(network) ?? new Map<string, NamedService[]>()
      byNetwork.set(network, names)
      for (const name of new Set([service.name, ...aliases])) {
        const servicesWithName = names.get(name)
        if (servicesWithName === undefined) names.set(name, [service])
        else servicesWithName.push(service)
      }
    }
  }
  return [...byNetwork].flatMap(([network, names]) =>
    [...names].flatMap(([name, users]) =>
      new Set(users.map((each) => each.stack ?? each.name)).size > 1
        ? [{ network, name, services: users.map((each) => each.name).toSorted() }]
        : [],
    ),
  )
}
