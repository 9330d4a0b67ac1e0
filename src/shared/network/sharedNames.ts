// Names in a network that stand for services of several stacks: Docker's DNS answers with either.

export interface NamedService {
  readonly name: string
  readonly stack: string | null
  /** By id of the network. */
  readonly aliases: Readonly<Record<string, readonly string[]>>
}

export interface SharedName {
  readonly network: string
  readonly name: string
  /** By name. */
  readonly services: readonly string[]
}

/**
 * Within one stack, two services share a name only where its file says so.
 * @param idOf services may call a network by its name, too
 */
export function sharedNames(
  services: Iterable<NamedService>,
  idOf: (network: string) => string = (network) => network,
): SharedName[] {
  const byNetwork = new Map<string, Map<string, NamedService[]>>()
  for (const service of services) {
    for (const [target, aliases] of Object.entries(service.aliases)) {
      const network = idOf(target)
      const names = byNetwork.get(network) ?? new Map<string, NamedService[]>()
      byNetwork.set(network, names)
      for (const name of new Set([service.name, ...aliases])) {
        const known = names.get(name)
        if (known === undefined) names.set(name, [service])
        else known.push(service)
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
