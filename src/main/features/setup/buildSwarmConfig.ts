// Builds the configuration that a setup runs with: each server's role and address, and the swarm options.
// Settings that the user did not choose get recommended values, based on the server check results.
import type { MachineFacts, MachineFinding, MachineCheck, Setup } from '#shared/model/setup/setup.ts'
import { getNetworkAddress, isLanAddress } from '#shared/network/addresses.ts'
import { isRepaired, repairsOf } from './automaticFixes.ts'
import { planFirewall } from './firewallPlan.ts'
import { DEFAULT_MTU_BYTES, findReducedMtu } from './overlayOptions.ts'
import { hostOf, notReadyError, validateAssignments, assertReady, type ReadinessInput } from './readiness.ts'
import { recommendManagers } from './recommendManagers.ts'
import type { RunSpec, MachineSpec } from './setupDocument.ts'
import { recommendPools } from './addressPools.ts'

type RoleInput = Pick<ReadinessInput, 'choices' | 'localChecks' | 'existing'>

export interface RunSpecInput extends ReadinessInput {
  /** The advertised addresses of the existing nodes. Empty for a new swarm. */
  readonly nodeAddresses: readonly string[]
}
type AddressInput = Pick<RunSpecInput, 'choices' | 'localChecks' | 'previous' | 'nodeAddresses'>

export function recommendationOf({ choices, localChecks, existing }: RoleInput): Setup['recommendation'] {
  return recommendManagers(
    choices.machines.map((machine) => {
      const check = localChecks.find(({ machineId }) => machineId === machine.id)
      const facts = check?.facts ?? null
      return {
        id: machine.id,
        hostname: facts?.hostname ?? hostOf(machine),
        memoryBytes: facts?.memoryBytes ?? null,
        diskFreeBytes: facts?.disk?.freeBytes ?? null,
        blocking: countFindings(check, 'blocking'),
        warnings: countFindings(check, 'warning'),
      }
    }),
    existing.managers,
  )
}

/** Ignores the problems that the setup fixes by default. Clearing a fix's checkbox must not change the roles. */
function countFindings(check: MachineCheck | undefined, severity: MachineFinding['severity']): number {
  if (check === undefined) return 0
  const repairs = repairsOf([check], { repairs: {} })
  return check.findings.filter((each) => each.severity === severity && !isRepaired(each, repairs)).length
}

/**
 * A server that has started joining keeps its role. Any other server gets the user's choice, or else its role in
 * the previous run, or else the recommendation.
 */
export function rolesOf(
  input: RoleInput & Pick<ReadinessInput, 'kind' | 'previous' | 'startedIds'>,
): NonNullable<Setup['roles']> {
  const { kind, choices, previous, startedIds } = input
  const managers = new Set(recommendationOf(input).managers)
  // The previous roles counted on the first manager, so they no longer apply after its removal.
  const isAbandoned = kind === 'new' && previous?.first === null
  return Object.fromEntries(
    choices.machines.map(({ id }): [string, { role: MachineSpec['role']; isFixed: boolean }] => {
      const before = previous?.machines.find((each) => each.id === id)?.role
      if (before !== undefined && startedIds.has(id)) return [id, { role: before, isFixed: true }]
      const recommended = managers.has(id) ? 'manager' : 'worker'
      const role = choices.plans[id]?.role ?? (isAbandoned ? undefined : before) ?? recommended
      return [id, { role, isFixed: false }]
    }),
  )
}

/**
 * Picks each server's advertise address. The user's choice takes precedence, followed by the address from
 * the previous run and then the recommended address.
 * Servers without a known address are omitted.
 */
export function addressesOf(input: AddressInput): ReadonlyMap<string, string> {
  const { choices, localChecks, nodeAddresses } = input
  const retainedAddresses = previousAddresses(input)
  const recommended = recommendAddresses(
    choices.machines.map((machine) => ({
      id: machine.id,
      host: hostOf(machine),
      addresses: factsOf(localChecks, machine.id)?.addresses ?? [],
    })),
    [...nodeAddresses, ...retainedAddresses.values()],
  )
  return new Map(
    choices.machines.flatMap(({ id }) => {
      const address = choices.plans[id]?.advertise ?? retainedAddresses.get(id) ?? recommended.get(id)
      return address === undefined ? [] : [[id, address]]
    }),
  )
}

/**
 * Returns the previous run's advertise addresses, except those that a server no longer has. Recommending
 * addresses again could give a different result, because check results are lost when Swarmdeck restarts.
 */
function previousAddresses({ choices, localChecks, previous }: AddressInput): ReadonlyMap<string, string> {
  const remaining =
    previous?.machines.filter(({ id }) => choices.machines.some((each) => each.id === id)) ?? []
  return new Map(
    remaining.flatMap(({ id, address: before }) => {
      const address = choices.plans[id]?.advertise ?? before
      const currentAddresses = factsOf(localChecks, id)?.addresses ?? []
      const isStillAssigned =
        currentAddresses.length === 0 || currentAddresses.some((each) => each.address === address)
      return isStillAssigned ? [[id, address]] : []
    }),
  )
}

const factsOf = (checks: readonly MachineCheck[], id: string): MachineCheck['facts'] =>
  checks.find(({ machineId }) => machineId === id)?.facts ?? null

/**
 * Returns the swarm options, with a recommended address pool if the user did not choose one. Once the swarm
 * exists, its original network settings are returned, because Docker cannot change them.
 */
export function optionsOf(
  input: Pick<RunSpecInput, 'kind' | 'choices' | 'localChecks' | 'previous'>,
): RunSpec['options'] {
  const { kind, choices, localChecks, previous } = input
  const { options, machines } = choices
  if (kind !== 'new') return options
  if (previous !== null && previous.swarmId !== null) {
    const { addressPools, subnetSize, dataPathPort } = previous.options
    return { ...options, addressPools, subnetSize, dataPathPort }
  }
  if (options.addressPools.length > 0) return options
  const facts = machines.map(({ id }) => factsOf(localChecks, id))
  // Recommending a pool requires every server's check results, which are lost when Swarmdeck restarts. If
  // any are missing, reuse the pool from the previous run.
  if (previous !== null && facts.includes(null))
    return { ...options, addressPools: previous.options.addressPools }
  const used = facts.flatMap((each) => each?.subnets ?? [])
  return { ...options, addressPools: recommendPools(used, options.subnetSize) }
}

/**
 * Throws AppError `setup.notReady` if the setup cannot start yet. The error names the field
 * that the user must fix.
 */
export function buildRunSpec(input: RunSpecInput): RunSpec {
  assertReady(input)
  const { choices, previous, startedIds } = input
  const roles = rolesOf(input)
  const addresses = addressesOf(input)
  const machines = choices.machines.map((machine): MachineSpec => {
    const before = previous?.machines.find(({ id }) => id === machine.id)
    // A server that has started joining keeps its role and address.
    if (before !== undefined && startedIds.has(machine.id)) return before
    const role = roles[machine.id]?.role
    const name = factsOf(input.localChecks, machine.id)?.hostname ?? before?.name ?? hostOf(machine)
    const address = addresses.get(machine.id)
    if (role === undefined || address === undefined) {
      throw notReadyError(
        `Swarmdeck found no IP address that the other servers can use to reach ${name}.`,
        'checks',
      )
    }
    return { id: machine.id, name, address, role }
  })
  validateAssignments(input, machines)
  const advertised = new Map(machines.map(({ id, address }) => [id, address]))
  const existingConnection =
    input.kind === 'join' && input.connectionId !== null ? { id: input.connectionId, added: false } : null
  return {
    setupId: input.setupId,
    kind: input.kind,
    name: choices.name,
    machines,
    first: input.kind === 'new' ? selectFirstManager(input, machines) : null,
    options: optionsOf(input),
    verifyImage: choices.verifyImage,
    mtu: findReducedMtu(input.checks, advertised) ?? previous?.mtu ?? null,
    ...planFirewall(input),
    restartWarnings: previous?.restartWarnings,
    swarmId: previous?.swarmId ?? null,
    managers: previous?.managers ?? [],
    joinAddresses: previous?.joinAddresses ?? [],
    nodeIds: previous?.nodeIds ?? {},
    connection: previous?.connection ?? existingConnection,
  }
}

/** Picks the server that creates the swarm. If the swarm exists, only a manager that has joined qualifies. */
function selectFirstManager(
  { previous, startedIds, skippedIds = [] }: RunSpecInput,
  machines: readonly MachineSpec[],
): string {
  const managers = machines.filter(({ role }) => role === 'manager')
  const candidates = managers.filter(({ id }) => !skippedIds.includes(id))
  const first =
    candidates.find(({ id }) => id === previous?.first && startedIds.has(id)) ??
    candidates.find(({ id }) => !previous?.swarmId || id in previous.nodeIds || id === previous.first)
  if (first !== undefined) return first.id
  const name = managers.find(({ id }) => skippedIds.includes(id))?.name ?? 'The server'
  throw notReadyError(`${name} cannot be skipped, because it is the only manager.`, 'without')
}

// The code below recommends an advertise address for each server, on a network that all servers share.

type Addresses = MachineFacts['addresses']
type Address = Addresses[number]
interface Machine {
  readonly id: string
  /** The host name or address that the user entered. */
  readonly host?: string
  readonly addresses: Addresses
}

/**
 * The prefix lengths to try, in octets. Addresses with the same prefix are assumed to be on the same
 * network.
 */
const PREFIX_OCTETS = [3, 2, 1] as const
type PrefixOctets = (typeof PREFIX_OCTETS)[number]

/**
 * Returns an advertise address for each server ID. Subnet masks are rarely known, so networks are inferred from
 * prefixes. If the servers share no network, each uses the address of its default route.
 * @param fixed addresses that other nodes already advertise. Addresses on the same network are preferred.
 */
export function recommendAddresses(
  machines: readonly Machine[],
  fixed: readonly string[] = [],
): ReadonlyMap<string, string> {
  const known = withoutDuplicateAddresses(machines.filter(({ addresses }) => addresses.length > 0))
  // Two sites can use the same private range, so a VPN that the user entered is better evidence than prefixes.
  const entered = known.flatMap(({ id, host, addresses }) => {
    const vpn = addresses.find((each) => each.address === host && isOnVpn(each))
    return vpn === undefined ? [] : [[id, vpn.address] as const]
  })
  if (fixed.length === 0 && entered.length === known.length) return new Map(entered)
  const input = selectIpFamily(known, fixed)
  const isShared = fixed.length > 0 ? () => true : createNetworkFilter(input)
  const proximity = createProximityScore(fixed)
  return new Map(
    input.flatMap(({ id, addresses }) => {
      const [best] = addresses
        .filter(({ address }) => isShared(address))
        .toSorted(
          (a, b) =>
            proximity(b.address) - proximity(a.address) ||
            Number(isOnPublicInterface(a, addresses)) - Number(isOnPublicInterface(b, addresses)) ||
            Number(b.defaultRoute) - Number(a.defaultRoute),
        )
      return best === undefined ? [] : [[id, best.address]]
    }),
  )
}

/** A WireGuard interface can have any name, but its MTU is reduced. */
const isOnVpn = ({ interface: name, mtu, defaultRoute }: Address): boolean =>
  /^(tailscale|wg|zt|tun|tap)/.test(name) || (!defaultRoute && mtu < DEFAULT_MTU_BYTES)

/** Home routers each use a /24 in 192.168.0.0/16, and do not route to each other. */
const isOnHomeNetwork = (candidate: Address, addresses: Addresses): boolean =>
  candidate.defaultRoute &&
  candidate.address.startsWith('192.168.') &&
  !isOnPublicInterface(candidate, addresses)

/**
 * Drops any address that more than one server has, such as 10.0.2.15 on every VirtualBox VM. The servers
 * cannot reach each other at such an address.
 */
function withoutDuplicateAddresses(machines: readonly Machine[]): readonly Machine[] {
  const serverCounts = new Map<string, number>()
  for (const { addresses } of machines) {
    for (const address of new Set(addresses.map((each) => each.address))) {
      serverCounts.set(address, (serverCounts.get(address) ?? 0) + 1)
    }
  }
  return machines.map((machine) => {
    const unique = machine.addresses.filter(({ address }) => serverCounts.get(address) === 1)
    // If every address of this server is a duplicate, keep the addresses so that the conflict is reported.
    return unique.length === 0 ? machine : { ...machine, addresses: unique }
  })
}

/** Prefers IPv4, because older Docker versions do not support overlay networks over IPv6. */
function selectIpFamily(machines: readonly Machine[], fixed: readonly string[]): readonly Machine[] {
  for (const isInFamily of [isIpv4, isIpv6]) {
    const filtered = machines.map((machine) => ({
      ...machine,
      addresses: machine.addresses.filter(({ address }) => isInFamily(address)),
    }))
    const coversAll = filtered.every(({ addresses }) => addresses.length > 0)
    if (coversAll && (fixed.length === 0 || fixed.some(isInFamily))) return filtered
  }
  return machines
}

/** Scores an address by how many network prefixes it shares with the addresses that are already advertised. */
function createProximityScore(fixed: readonly string[]): (address: string) => number {
  const counts = new Map<string, number>()
  for (const network of fixed.flatMap(networksOf)) counts.set(network, (counts.get(network) ?? 0) + 1)
  return (address) => networksOf(address).reduce((sum, network) => sum + (counts.get(network) ?? 0), 0)
}

/**
 * Returns a filter for addresses on a network that all servers share, preferring a private network. If they
 * share no network, the filter accepts every address.
 */
function createNetworkFilter(machines: readonly Machine[]): (address: string) => boolean {
  const publicOf = (addresses: Addresses): Addresses =>
    addresses.filter((each) => !isLanAddress(each.address))
  const kinds = [
    { candidates: machines.map(({ addresses }) => privateOf(addresses)), minWidth: 3 },
    // Private addresses count as one network only if at least their first two octets match, because many
    // unrelated cloud networks use 10.0.0.0/8.
    {
      candidates: machines.map(({ addresses }) =>
        privateOf(addresses).filter((each) => !isOnHomeNetwork(each, addresses)),
      ),
      minWidth: 2,
    },
    // If the servers are unlikely to reach each other at their private addresses, also look for a shared
    // network with non-private addresses, such as a VPN.
    ...(arePrivateNetworksRouted(machines)
      ? []
      : [{ candidates: machines.map(({ addresses }) => publicOf(addresses)), minWidth: 1 }]),
  ]
  // With only one server, there are no addresses to compare.
  for (const { candidates, minWidth } of machines.length > 1 ? kinds : []) {
    for (const width of PREFIX_OCTETS.filter((each) => each >= minWidth)) {
      const shared = findCommonNetwork(candidates, width)
      if (shared !== null) return (address) => networkOf(address, width) === shared
    }
  }
  return () => true
}

/**
 * Guesses whether the servers' private networks can reach each other, from the first octet of each
 * default-route address. 10.1.0.5 and 10.2.0.5 probably belong to one organization. 192.168.1.10 (at home)
 * and 172.31.5.4 (in a cloud) probably do not.
 */
function arePrivateNetworksRouted(machines: readonly Machine[]): boolean {
  const blocks = machines.map(({ addresses }) => {
    const defaultAddress = addresses.find(
      (each) => each.defaultRoute && isLanAddress(each.address) && !isOnPublicInterface(each, addresses),
    )
    return defaultAddress === undefined || isOnHomeNetwork(defaultAddress, addresses)
      ? null
      : networkOf(defaultAddress.address, 1)
  })
  return !blocks.includes(null) && new Set(blocks).size === 1
}

/** If the servers share several networks, picks the network that the most servers use for their default route. */
function findCommonNetwork(machines: readonly Addresses[], width: PrefixOctets): string | null {
  const talliesByNetwork = new Map<string, { machines: number; defaultRoutes: number }>()
  for (const addresses of machines) {
    const networks = new Map<string, boolean>()
    for (const { address, defaultRoute } of addresses) {
      const network = networkOf(address, width)
      networks.set(network, (networks.get(network) ?? false) || defaultRoute)
    }
    for (const [network, defaultRoute] of networks) {
      const tally = talliesByNetwork.get(network) ?? { machines: 0, defaultRoutes: 0 }
      tally.machines += 1
      tally.defaultRoutes += defaultRoute ? 1 : 0
      talliesByNetwork.set(network, tally)
    }
  }
  const candidates = [...talliesByNetwork].filter(([, tally]) => tally.machines === machines.length)
  candidates.sort(([, a], [, b]) => b.defaultRoutes - a.defaultRoutes)
  return candidates[0]?.[0] ?? null
}

/**
 * Returns the private addresses that are not on a public interface. If there are none, returns all private
 * addresses.
 */
function privateOf(addresses: Addresses): Addresses {
  const all = addresses.filter(({ address }) => isLanAddress(address))
  const dedicated = all.filter((each) => !isOnPublicInterface(each, addresses))
  return dedicated.length > 0 ? dedicated : all
}

/**
 * Some clouds add a private address to the public interface, such as DigitalOcean's anchor IP. Other servers
 * cannot reach such an address, even if it looks like it is on the same network as theirs.
 */
const isOnPublicInterface = (candidate: Address, addresses: Addresses): boolean =>
  candidate.defaultRoute &&
  isLanAddress(candidate.address) &&
  addresses.some((each) => each.interface === candidate.interface && !isLanAddress(each.address))

const networksOf = (address: string): string[] => PREFIX_OCTETS.map((width) => networkOf(address, width))

function networkOf(address: string, width: PrefixOctets): string {
  // The first three or four groups identify an IPv6 site. Shorter prefixes are meaningless.
  const prefix = isIpv4(address) ? width * 8 : width === 3 ? 64 : 48
  const network = `${getNetworkAddress(`${address}/${prefix}`) ?? address}/${prefix}`
  // Without the `private` prefix, 172.16.0.1 (private) and 172.105.0.1 (public) could count as one network.
  return isLanAddress(address) ? `private ${network}` : network
}

const isIpv6 = (address: string): boolean => address.includes(':')
const isIpv4 = (address: string): boolean => !isIpv6(address)
