import type { Network } from '#shared/model/swarm/network.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { sortedBy } from '#ui/table/sortedBy.ts'

export interface NetworkRow {
  readonly network: Network
  /** Sorted by name. */
  readonly services: readonly Service[]
}

/**
 * Pairs each network with the services that are attached to it. A service can refer to a network by ID or by
 * name. A service that publishes a port in ingress mode is also attached to the ingress network.
 */
export function networkRows(
  networks: readonly Network[],
  services: readonly Service[],
): readonly NetworkRow[] {
  const ingress = networks.flatMap((each) => (each.ingress ? [each.id] : []))
  const rows = networks.map((network) => ({ network, services: [] as Service[] }))
  const byId = new Map(rows.map((row) => [row.network.id, row]))
  const byName = Map.groupBy(rows, ({ network }) => network.name)
  for (const service of sortedBy(services, ({ name }) => name)) {
    const ingressIds = service.ports.some(({ mode }) => mode === 'ingress') ? ingress : []
    for (const target of [...service.networks, ...ingressIds]) {
      const matchedRow = byId.get(target)
      for (const row of matchedRow === undefined ? (byName.get(target) ?? []) : [matchedRow])
        if (row.services.at(-1) !== service) row.services.push(service)
    }
  }
  return rows
}

export const networkTraits = (network: Network): readonly string[] => [
  ...(network.ingress ? ['ingress'] : []),
  ...(network.internal ? ['internal'] : []),
  ...(network.attachable ? ['attachable'] : []),
  ...(network.encrypted ? ['encrypted'] : []),
]
