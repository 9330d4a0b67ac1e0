// Builds the command that lets clients reach a service's ports, if a node's firewall blocks them.
import { findBlockingLocations } from './findBlockingLocations.ts'
import { getOpenPortCommands } from './openPort.ts'
import type { FirewallRules } from './readRules.ts'
import { listVolatileLocations } from './saveRules.ts'
import type { Traffic } from './swarmRules.ts'

/** Differs from `RULE_TAG`, because these rules must outlast the removal of a node. */
const COMMENT = 'swarmdeck-port'
const MAX_PORTS_PER_UFW_RULE = 15

/** Returns null unless a port is certain to be blocked. Without a destination, only `peer` counts as a client. */
export function buildPortRule(rules: FirewallRules, ports: Traffic[], peer: string, destination?: string) {
  const blocked = ports.flatMap((traffic) => {
    // The node's address stands for its subnet. A port that is open to one chosen client is restricted on purpose.
    const clients = destination ? [destination, ...listNamedClients(rules, traffic.port)] : [peer]
    const found = clients.map((client) => findBlockingLocations(rules, { ...traffic, peer: client }))
    const places = found.some(({ length }) => length === 0) ? [] : (found[0] ?? [])
    const opening = { ...traffic, peer, destination, direction: 'in', comment: COMMENT } as const
    return places.map((place) => ({ ...opening, place }))
  })
  if (blocked.length === 0) return null
  const batches = Map.groupBy(blocked, (_, index) => Math.floor(index / MAX_PORTS_PER_UFW_RULE))
  const command = [...batches.values()].flatMap((batch) => getOpenPortCommands(batch).commands).join(' && ')
  return { blocked, command, isVolatile: listVolatileLocations(blocked.map(({ place }) => place)).length > 0 }
}

const listNamedClients = ({ sections }: FirewallRules, port: number): string[] =>
  [...sections.values()]
    .flatMap((text) => text.split('\n'))
    .filter((line) => new RegExp(String.raw`dports? [^-]*\b${port}\b`).test(line))
    .flatMap((line) => /(?:-s|saddr) (?:\{ )?([\da-f.:]+)/.exec(line)?.[1] ?? [])
