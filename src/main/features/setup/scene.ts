// What a run will rest on: decided once, from the choices, what was found and what is recommended. Pure.
import type { MachineFacts, Finding, MachineCheck, MachinePlan, Setup } from '../../../shared/model/setup.ts'
import { smallMtu } from './overlayOptions.ts'
import { hostOf, notReady, refuseRoles, refuseUnready, type Known } from './readiness.ts'
import { recommendManagers } from './recommendManagers.ts'
import type { RunScene, SceneMachine } from './setupDocument.ts'

type ForRoles = Pick<Known, 'choices' | 'own' | 'existing'>

/** All that a scene is decided by. */
export interface SceneKnown extends Known {
  /** Where the nodes of the swarm that is joined reach each other; none for a new one. */
  readonly nodeAddresses: readonly string[]
}
type ForAddresses = Pick<SceneKnown, 'choices' | 'own' | 'previous' | 'nodeAddresses'>

/** Managers that are recommended, and why. */
export function recommendationOf({ choices, own, existing }: ForRoles): Setup['recommendation'] {
  return recommendManagers(
    choices.machines.map((machine) => {
      const check = own.find(({ machineId }) => machineId === machine.id)
      const facts = check?.facts ?? null
      return {
        id: machine.id,
        hostname: facts?.hostname ?? hostOf(machine),
        memoryBytes: facts?.memoryBytes ?? null,
        diskFreeBytes: facts?.disk?.freeBytes ?? null,
        blocking: count(check, 'blocking'),
        warnings: count(check, 'warning'),
      }
    }),
    existing.managers,
  )
}

const count = (check: MachineCheck | undefined, severity: Finding['severity']): number =>
  check?.findings.filter((finding) => finding.severity === severity).length ?? 0

/** What a machine becomes: as chosen, else as recommended. */
export function plansOf(known: ForRoles): ReadonlyMap<string, MachinePlan> {
  const { choices } = known
  const managers = new Set(recommendationOf(known).managers)
  return new Map(
    choices.machines.map(({ id }) => [
      id,
      choices.plans[id] ?? {
        role: managers.has(id) ? 'manager' : 'worker',
        advertise: null,
      },
    ]),
  )
}

/**
 * Where the others will reach each machine: as chosen, else as an earlier run had it, else as recommended. Without those
 * where nothing is known.
 */
export function addressesOf(known: ForAddresses): ReadonlyMap<string, string> {
  const { choices, own, nodeAddresses } = known
  const settled = settledAddresses(known)
  const recommended = recommendAddresses(
    choices.machines.map(({ id }) => ({ id, addresses: factsOf(own, id)?.addresses ?? [] })),
    [...nodeAddresses, ...settled.values()],
  )
  return new Map(
    choices.machines.flatMap(({ id }) => {
      const address = choices.plans[id]?.advertise ?? settled.get(id) ?? recommended.get(id)
      return address === undefined ? [] : [[id, address]]
    }),
  )
}

/**
 * Of the machines of an earlier run: findings are forgotten with the program, and what is recommended for the few that were
 * checked again may be another address than the others were told.
 */
function settledAddresses({ choices, own, previous }: ForAddresses): ReadonlyMap<string, string> {
  const kept = previous?.machines.filter(({ id }) => choices.machines.some((each) => each.id === id)) ?? []
  return new Map(
    kept.flatMap(({ id, address: before }) => {
      const address = choices.plans[id]?.advertise ?? before
      const found = factsOf(own, id)?.addresses ?? []
      const isThere = found.length === 0 || found.some((each) => each.address === address)
      return isThere ? [[id, address]] : []
    }),
  )
}

const factsOf = (checks: readonly MachineCheck[], id: string): MachineCheck['facts'] =>
  checks.find(({ machineId }) => machineId === id)?.facts ?? null

/** Once a swarm is made it keeps the network it was made with, whatever is chosen later. */
function optionsOf({ kind, choices: { options }, previous }: SceneKnown): RunScene['options'] {
  if (kind !== 'new' || previous === null || previous.swarmId === null) return options
  const { addressPools, subnetSize, dataPathPort } = previous.options
  return { ...options, addressPools, subnetSize, dataPathPort }
}

/** What the run will rest on. Errors: `setup.notReady` with the field that is not settled. */
export function sceneOf(known: SceneKnown): RunScene {
  refuseUnready(known)
  const { choices, previous, begun } = known
  const plans = plansOf(known)
  const addresses = addressesOf(known)
  const machines = choices.machines.map((machine): SceneMachine => {
    const before = previous?.machines.find(({ id }) => id === machine.id)
    // What stands in a swarm already stays what it became there.
    if (before !== undefined && begun.has(machine.id)) return before
    const plan = plans.get(machine.id)
    const name = factsOf(known.own, machine.id)?.hostname ?? before?.name ?? hostOf(machine)
    const address = addresses.get(machine.id)
    if (plan === undefined || address === undefined) {
      throw notReady(`No address of ${name} is known for the others to reach it at.`, 'checks')
    }
    const role = choices.plans[machine.id] === undefined && before !== undefined ? before.role : plan.role
    return { id: machine.id, name, address, role }
  })
  refuseRoles(known, machines)
  const advertised = new Map(machines.map(({ id, address }) => [id, address]))
  const kept = previous?.first ?? null
  const joined =
    known.kind === 'join' && known.connectionId !== null ? { id: known.connectionId, added: false } : null
  const first = kept !== null && begun.has(kept) ? kept : machines.find(({ role }) => role === 'manager')?.id
  return {
    setupId: known.setupId,
    kind: known.kind,
    name: choices.name,
    machines,
    first: known.kind === 'new' ? (first ?? null) : null,
    options: optionsOf(known),
    verifyImage: choices.verifyImage,
    mtu: smallMtu(known.checks, advertised) ?? previous?.mtu ?? null,
    swarmId: previous?.swarmId ?? null,
    managers: previous?.managers ?? [],
    doors: previous?.doors ?? [],
    nodeIds: previous?.nodeIds ?? {},
    connection: previous?.connection ?? joined,
  }
}

// Which address each machine should advertise: one in a network that all of them share. Pure.

type Addresses = MachineFacts['addresses']
type Address = Addresses[number]
interface Machine {
  readonly id: string
  readonly addresses: Addresses
}

/** How many leading parts two addresses must have in common to count as neighbours, the narrow network first. */
const widths = [3, 2, 1] as const
type Width = (typeof widths)[number]

/**
 * The recommended address by machine. Machines rarely say how wide their networks are, so neighbours are told by how
 * their addresses begin. Where no network is shared by all, each gets that of its default route.
 * @param fixed what others advertise already, as the nodes of a swarm that is joined: the network is where they are
 */
export function recommendAddresses(
  machines: readonly Machine[],
  fixed: readonly string[] = [],
): ReadonlyMap<string, string> {
  const known = ofOneFamily(withoutTwins(machines.filter(({ addresses }) => addresses.length > 0)), fixed)
  const isShared = fixed.length > 0 ? () => true : sharedNetwork(known)
  const nearness = nearnessTo(fixed)
  return new Map(
    known.flatMap(({ id, addresses }) => {
      const [best] = addresses
        .filter(({ address }) => isShared(address))
        .toSorted(
          (a, b) =>
            nearness(b.address) - nearness(a.address) ||
            Number(isBesidePublic(a, addresses)) - Number(isBesidePublic(b, addresses)) ||
            Number(b.defaultRoute) - Number(a.defaultRoute),
        )
      return best === undefined ? [] : [[id, best.address]]
    }),
  )
}

/** Without what another machine has as well, such as 10.0.2.15 of every VirtualBox machine: none is reached there. */
function withoutTwins(machines: readonly Machine[]): readonly Machine[] {
  const owners = new Map<string, number>()
  for (const { addresses } of machines) {
    for (const address of new Set(addresses.map((each) => each.address))) {
      owners.set(address, (owners.get(address) ?? 0) + 1)
    }
  }
  return machines.map((machine) => {
    const alone = machine.addresses.filter(({ address }) => owners.get(address) === 1)
    // One that has nothing else keeps them, so that the user is told whose they are, too.
    return alone.length === 0 ? machine : { ...machine, addresses: alone }
  })
}

/** IPv6 only where IPv4 does not serve all: older engines have no overlay networks over it. */
function ofOneFamily(machines: readonly Machine[], fixed: readonly string[]): readonly Machine[] {
  for (const isOfIt of [isIpv4, isIpv6]) {
    const those = machines.map((machine) => ({
      ...machine,
      addresses: machine.addresses.filter(({ address }) => isOfIt(address)),
    }))
    const serves = those.every(({ addresses }) => addresses.length > 0)
    if (serves && (fixed.length === 0 || fixed.some(isOfIt))) return those
  }
  return machines
}

/** How much of an address those of the others begin with, summed up: a single one elsewhere does not decide. */
function nearnessTo(fixed: readonly string[]): (address: string) => number {
  const counts = new Map<string, number>()
  for (const network of fixed.flatMap(networksOf)) counts.set(network, (counts.get(network) ?? 0) + 1)
  return (address) => networksOf(address).reduce((sum, network) => sum + (counts.get(network) ?? 0), 0)
}

/** Tells the addresses in the network that every machine is in, a private one if there is any; all where there is none. */
function sharedNetwork(machines: readonly Machine[]): (address: string) => boolean {
  const publicOf = (addresses: Addresses): Addresses => addresses.filter((each) => !isPrivate(each.address))
  const kinds = [
    // No wider: every cloud takes its private networks from 10.0.0.0/8, so that much in common says nothing.
    { among: machines.map(({ addresses }) => privateOf(addresses)), least: 2 },
    // Between routed private networks, as 10.1.0.5 and 10.2.0.5, what lies beside them serves worse: a VPN's addresses.
    ...(areRouted(machines)
      ? []
      : [{ among: machines.map(({ addresses }) => publicOf(addresses)), least: 1 }]),
  ]
  // What a single machine is in is shared with nobody.
  for (const { among, least } of machines.length > 1 ? kinds : []) {
    for (const width of widths.filter((each) => each >= least)) {
      const shared = sharedAmong(among, width)
      if (shared !== null) return (address) => networkOf(address, width) === shared
    }
  }
  return () => true
}

/**
 * Whether private networks behind all default routes seem to lead to each other. Those of one organisation are cut from one
 * block; 192.168.1.10 at home and 172.31.5.4 in a cloud know nothing of each other.
 */
function areRouted(machines: readonly Machine[]): boolean {
  const blocks = machines.map(({ addresses }) => {
    const own = addresses.find(
      (each) => each.defaultRoute && isPrivate(each.address) && !isBesidePublic(each, addresses),
    )
    return own === undefined ? null : networkOf(own.address, 1)
  })
  return !blocks.includes(null) && new Set(blocks).size === 1
}

/** The network that each has an address in; of several the one with the most default routes. */
function sharedAmong(machines: readonly Addresses[], width: Width): string | null {
  const seen = new Map<string, { machines: number; defaultRoutes: number }>()
  for (const addresses of machines) {
    const mine = new Map<string, boolean>()
    for (const { address, defaultRoute } of addresses) {
      const network = networkOf(address, width)
      mine.set(network, (mine.get(network) ?? false) || defaultRoute)
    }
    for (const [network, defaultRoute] of mine) {
      const counted = seen.get(network) ?? { machines: 0, defaultRoutes: 0 }
      counted.machines += 1
      counted.defaultRoutes += defaultRoute ? 1 : 0
      seen.set(network, counted)
    }
  }
  const candidates = [...seen].filter(([, counted]) => counted.machines === machines.length)
  candidates.sort(([, a], [, b]) => b.defaultRoutes - a.defaultRoutes)
  return candidates[0]?.[0] ?? null
}

/** Private addresses; those beside a public one only where there is no other. */
function privateOf(addresses: Addresses): Addresses {
  const all = addresses.filter(({ address }) => isPrivate(address))
  const apart = all.filter((each) => !isBesidePublic(each, addresses))
  return apart.length > 0 ? apart : all
}

/**
 * A private address on the interface that has the public one: at some clouds (DigitalOcean's anchor) no other machine
 * reaches it, though all have one that begins alike.
 */
const isBesidePublic = (one: Address, addresses: Addresses): boolean =>
  one.defaultRoute &&
  isPrivate(one.address) &&
  addresses.some((each) => each.interface === one.interface && !isPrivate(each.address))

const networksOf = (address: string): string[] => widths.map((width) => networkOf(address, width))

function networkOf(address: string, width: Width): string {
  if (isIpv4(address)) {
    const network = address.split('.').slice(0, width).join('.')
    // 172.16.0.1 is no neighbour of a public 172.105.0.1.
    return isPrivate(address) ? `private ${network}` : network
  }
  // An IPv6 site is told by its first three or four groups; wider guesses mean nothing there.
  const groups = address.toLowerCase().split(':')
  return `${groups.slice(0, width === 3 ? 4 : 3).join(':')}:`
}

const isIpv6 = (address: string): boolean => address.includes(':')
const isIpv4 = (address: string): boolean => !isIpv6(address)
const isPrivate = (address: string): boolean =>
  /^(?:10\.|192\.168\.|172\.(?:1[6-9]|2\d|3[01])\.|f[cd])/i.test(address)
