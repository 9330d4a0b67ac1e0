// Builds the command that lets clients reach a service's ports, if a node's firewall blocks them.
import { findBlockingLocations } from './findBlockingLocations.ts'
import { getOpenPortCommands, type PortOpening } from './openPort.ts'
import type { FirewallRules } from './readRules.ts'
import { listVolatileLocations } from './saveRules.ts'

/** Differs from `RULE_TAG`, because these rules do not belong to a node and must outlast its removal. */
const COMMENT = 'swarmdeck-port'
const MAX_PORTS_PER_UFW_RULE = 15

export interface ServiceTraffic extends Pick<PortOpening, 'proto' | 'port' | 'peer' | 'destination'> {
  /** The addresses or subnets of typical clients. The port counts as open if any of them can connect. */
  readonly clients: readonly string[]
}

/** Returns null unless the firewall is certain to block some of the traffic. */
export function buildPortRule<T extends ServiceTraffic>(rules: FirewallRules, traffic: readonly T[]) {
  const openings = traffic.flatMap((each) => {
    const found = each.clients.map((peer) => findBlockingLocations(rules, { ...each, peer }))
    const places = found.some(({ length }) => length === 0) ? [] : (found[0] ?? [])
    return places.map((place) => ({ ...each, place, direction: 'in' as const, comment: COMMENT }))
  })
  if (openings.length === 0) return null
  const batches = Map.groupBy(openings, (_, index) => Math.floor(index / MAX_PORTS_PER_UFW_RULE))
  return {
    blocked: openings,
    command: [...batches.values()].flatMap((batch) => getOpenPortCommands(batch).commands).join(' && '),
    isVolatile: listVolatileLocations(openings.map(({ place }) => place)).length > 0,
  }
}

/** Lists the sources of the rules that name this port. */
export const listNamedClients = ({ sections }: FirewallRules, port: number): string[] =>
  [...sections.values()]
    .flatMap((text) => text.split('\n'))
    .filter((line) => new RegExp(String.raw`dports? [^-]*\b${port}\b`).test(line))
    .flatMap((line) => /(?:-s|saddr) (?:\{ )?([\da-f.:]+)/.exec(line)?.[1] ?? [])
