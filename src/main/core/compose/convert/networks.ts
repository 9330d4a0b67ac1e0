// Converts the stack's networks and each service's network attachments.
import type { ComposeNetwork, ComposeService } from '../composeFile.ts'
import {
  atLeast,
  type Converting,
  engineName,
  type Json,
  nonEmpty,
  ownedLabels,
  sortedBy,
  unlessEmpty,
} from './converting.ts'

const implied: ComposeNetwork = {}

const declaredNetwork = ({ file }: Converting, key: string): ComposeNetwork | undefined =>
  file.networks[key] ?? (key === 'default' ? implied : undefined)

/** Falls back to `default` if the service lists no networks. Swarm ignores `network_mode`. */
const networksOf = (service: ComposeService): readonly string[] => {
  const named = Object.keys(service.networks ?? {})
  return named.length === 0 ? ['default'] : named
}

/** A network that is declared but unused is neither created nor required to exist. */
export function usedNetworks(converting: Converting): {
  readonly own: readonly { readonly name: string; readonly body: Json }[]
  readonly external: readonly string[]
} {
  const used = new Set(converting.file.services.flatMap(networksOf))
  const inOrder = [...Object.keys(converting.file.networks), 'default'].filter(
    (key, index, all) => used.has(key) && all.indexOf(key) === index,
  )
  const own: { name: string; body: Json }[] = []
  const external: string[] = []
  for (const key of inOrder) {
    const network = declaredNetwork(converting, key) ?? implied
    const name = engineName(converting.stack, key, network)
    if (network.external === true) external.push(name)
    else own.push({ name, body: networkBody(converting, name, network) })
  }
  return { own, external }
}

function networkBody({ stack, apiVersion }: Converting, name: string, network: ComposeNetwork): Json {
  return {
    // Older CLIs always sent these two fields, although they have no effect.
    ...(atLeast(apiVersion, '1.44') ? {} : { CheckDuplicate: false }),
    ...(atLeast(apiVersion, '1.48') ? {} : { EnableIPv6: false }),
    Driver: nonEmpty(network.driver) ?? 'overlay',
    Scope: '',
    IPAM: ipamOf(network),
    Internal: network.internal ?? false,
    Attachable: network.attachable ?? false,
    Ingress: false,
    ConfigOnly: false,
    ConfigFrom: null,
    Options: network.driver_opts ?? null,
    Labels: ownedLabels(network.labels, stack),
    Name: name,
  }
}

function ipamOf({ ipam }: ComposeNetwork): Json | null {
  const driver = ipam?.driver ?? ''
  const pools = ipam?.config ?? []
  if (driver === '' && pools.length === 0) return null
  return {
    Driver: driver,
    Options: null,
    Config: pools.length === 0 ? null : pools.map(({ subnet }) => unlessEmpty('Subnet', subnet)),
  }
}

/** Builds TaskTemplate.Networks, sorted by name. Docker resolves the names to IDs. */
export function attachments(converting: Converting, service: ComposeService): readonly Json[] {
  const attached: { Target: string; Aliases?: readonly string[]; DriverOpts?: unknown }[] = []
  for (const key of networksOf(service)) {
    const network = declaredNetwork(converting, key)
    if (network === undefined) {
      converting.complain(
        ['services', service.name, 'networks', key],
        `The service ${service.name} is on the network ${key}, which the file does not declare.`,
        `Declare ${key} under networks, with external: true if it exists already.`,
      )
      continue
    }
    const use = service.networks?.[key]
    const target = engineName(converting.stack, key, network)
    const aliases = [...(use?.aliases ?? []), ...(isPredefined(target) ? [] : [service.name])]
    attached.push({
      Target: target,
      ...unlessEmpty('Aliases', aliases),
      ...unlessEmpty('DriverOpts', use?.driver_opts),
    })
  }
  return sortedBy(attached, ({ Target }) => Target)
}

/** Docker's built-in networks do not support aliases. */
const isPredefined = (name: string): boolean =>
  ['default', 'bridge', 'host', 'none'].includes(name) || name.startsWith('container:')
