// Parses the extra fields of GET /networks/{id}?verbose=true, from the manager or from any node.
import { z } from 'zod'
import type { NetworkDetails } from '#shared/model/swarm/network.ts'
import { flag, labelMap, list, parseRecord, text } from '../../docker/fieldSchemas.ts'

const detailsRecord = z.object({
  Id: z.string().min(1),
  EnableIPv6: flag,
  Options: labelMap,
  IPAM: z
    .object({
      Driver: text,
      Config: list(z.object({ Subnet: text, Gateway: text, IPRange: text })),
    })
    .nullish(),
  Peers: list(z.object({ Name: text, IP: text })),
  Containers: z.record(z.string(), z.object({ Name: text, IPv4Address: text, IPv6Address: text })).nullish(),
})

export type InspectedNetwork = Pick<NetworkDetails, 'ipam' | 'options' | 'ipv6' | 'peers'> & {
  readonly attached: ReadonlyArray<{ readonly id: string; readonly name: string; readonly address: string }>
}

export function parseNetworkDetails(raw: unknown): InspectedNetwork {
  const { IPAM, Options, EnableIPv6, Peers, Containers } = parseRecord(detailsRecord, raw, 'a network')
  return {
    ipam: {
      driver: IPAM?.Driver ?? '',
      pools: (IPAM?.Config ?? []).map(({ Subnet, Gateway, IPRange }) => ({
        subnet: Subnet,
        gateway: Gateway,
        range: IPRange,
      })),
    },
    options: Options,
    ipv6: EnableIPv6,
    peers: Peers.map(({ Name, IP }) => ({ name: Name, address: IP })),
    attached: Object.entries(Containers ?? {}).map(([id, { Name, IPv4Address, IPv6Address }]) => ({
      id,
      name: Name,
      address: IPv4Address || IPv6Address,
    })),
  }
}

const settingsRecord = z.object({
  ConfigFrom: z.object({ Network: text }).nullish(),
  IPAM: z.object({ Driver: text, Config: list(z.object({ AuxiliaryAddresses: labelMap })) }).nullish(),
})

/** Detects settings that Swarmdeck cannot recreate: `--config-from`, auxiliary addresses and IPAM plugins. */
export function hasUnsupportedSettings(raw: unknown): boolean {
  const { ConfigFrom, IPAM } = parseRecord(settingsRecord, raw, 'a network')
  const reserved = (IPAM?.Config ?? []).some((pool) => Object.keys(pool.AuxiliaryAddresses).length > 0)
  return Boolean(ConfigFrom?.Network) || reserved || !['', 'default'].includes(IPAM?.Driver ?? '')
}

const attachment = list(z.object({ Target: text, Aliases: list(z.string()) }))
const attachedRecord = z.object({
  ID: z.string().min(1),
  Spec: z.object({
    Name: text,
    TaskTemplate: z.object({ Networks: attachment }).nullish(),
    /** Before API 1.25, networks were listed here instead of in TaskTemplate. */
    Networks: attachment,
  }),
  Endpoint: z.object({ VirtualIPs: list(z.object({ NetworkID: text, Addr: text })) }).nullish(),
})

/**
 * Returns a one-item list if the service uses the network, and an empty list if not. Publishing a port
 * through the routing mesh counts as using the ingress network.
 */
export function attachedService(
  network: { readonly id: string; readonly name: string },
  raw: unknown,
): NetworkDetails['services'] {
  const { ID, Spec, Endpoint } = parseRecord(attachedRecord, raw, 'a service')
  const attachments = [...(Spec.TaskTemplate?.Networks ?? []), ...Spec.Networks].filter(
    ({ Target }) => Target === network.id || Target === network.name,
  )
  const vip = Endpoint?.VirtualIPs.find(({ NetworkID }) => NetworkID === network.id)
  if (attachments.length === 0 && vip === undefined) return []
  const aliases = [...new Set(attachments.flatMap(({ Aliases }) => Aliases))].filter(
    (alias) => alias !== Spec.Name,
  )
  return [{ id: ID, name: Spec.Name, aliases, vip: vip?.Addr ?? '' }]
}
