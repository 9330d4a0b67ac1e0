// Converts the stack's networks and each service's network attachments.
import type { ComposeNetwork, ComposeService } from '../composeFile.ts'
import {
  type ConversionContext,
  engineName,
  type Json,
  nonEmpty,
  withStackLabel,
  sortedBy,
  fieldIfNotEmpty,
} from './conversionContext.ts'
import { isVersionBelow } from '#shared/util/compareVersions.ts'

const implicitDefault: ComposeNetwork = {}

const declaredNetwork = ({ file }: ConversionContext, key: string): ComposeNetwork | undefined =>
  file.networks[key] ?? (key === 'default' ? implicitDefault : undefined)

/** Falls back to `default` if the service lists no networks. Swarm ignores `network_mode`. */
const networksOf = (service: ComposeService): readonly string[] => {
  const keys = Object.keys(service.networks ?? {})
  return keys.length === 0 ? ['default'] : keys
}

/** Returns the networks that services use. Networks that are declared but unused are ignored. */
export function usedNetworks(context: ConversionContext): {
  readonly own: readonly { readonly name: string; readonly body: Json }[]
  readonly external: readonly string[]
} {
  const used = new Set(context.file.services.flatMap(networksOf))
  const orderedKeys = [...Object.keys(context.file.networks), 'default'].filter(
    (key, index, all) => used.has(key) && all.indexOf(key) === index,
  )
  const own: { name: string; body: Json }[] = []
  const external: string[] = []
  for (const key of orderedKeys) {
    const network = declaredNetwork(context, key) ?? implicitDefault
    const name = engineName(context.stack, key, network)
    if (network.external === true) external.push(name)
    else own.push({ name, body: networkBody(context, name, network) })
  }
  return { own, external }
}

function networkBody({ stack, apiVersion }: ConversionContext, name: string, network: ComposeNetwork): Json {
  return {
    // These two fields have no effect. They are sent to older API versions only to match the Docker CLI of
    // that release.
    ...(isVersionBelow(apiVersion, '1.44') ? { CheckDuplicate: false } : {}),
    ...(isVersionBelow(apiVersion, '1.48') ? { EnableIPv6: false } : {}),
    Driver: nonEmpty(network.driver) ?? 'overlay',
    Scope: '',
    IPAM: ipamOf(network),
    Internal: network.internal ?? false,
    Attachable: network.attachable ?? false,
    Ingress: false,
    ConfigOnly: false,
    ConfigFrom: null,
    Options: network.driver_opts ?? null,
    Labels: withStackLabel(network.labels, stack),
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
    Config: pools.length === 0 ? null : pools.map(({ subnet }) => fieldIfNotEmpty('Subnet', subnet)),
  }
}

/** Builds TaskTemplate.Networks, sorted by name. Docker resolves the names to IDs. */
export function convertAttachments(context: ConversionContext, service: ComposeService): readonly Json[] {
  const attachments: { Target: string; Aliases?: readonly string[]; DriverOpts?: unknown }[] = []
  for (const key of networksOf(service)) {
    const network = declaredNetwork(context, key)
    if (network === undefined) {
      context.report(
        ['services', service.name, 'networks', key],
        `The service ${service.name} is on the network ${key}, which the file does not declare.`,
        `Declare ${key} under “networks”. If the network already exists, add “external: true”.`,
      )
      continue
    }
    const options = service.networks?.[key]
    const target = engineName(context.stack, key, network)
    const aliases = [
      ...(options?.aliases ?? []),
      ...(isPredefined(target) || options?.hasNoAlias ? [] : [service.name]),
    ]
    attachments.push({
      Target: target,
      ...fieldIfNotEmpty('Aliases', aliases),
      ...fieldIfNotEmpty('DriverOpts', options?.driver_opts),
    })
  }
  return sortedBy(attachments, ({ Target }) => Target)
}

/** Docker's built-in networks do not support aliases. */
const isPredefined = (name: string): boolean =>
  ['default', 'bridge', 'host', 'none'].includes(name) || name.startsWith('container:')
