import { byName } from '#shared/text/naturalSort.ts'
import type { Network } from '#shared/model/swarm/network.ts'
import type { Engine } from '../../docker/engine.ts'
import { listRawNetworks } from '../../docker/api/networks.ts'
import { normalizeNetwork } from '../records/networkRecord.ts'

/**
 * Lists all networks on the connected manager (GET /networks). Swarm-scoped networks come first, and each
 * group is sorted by name.
 */
export async function listNetworks(engine: Engine, signal: AbortSignal): Promise<Network[]> {
  return (await listRawNetworks(engine, signal))
    .map(normalizeNetwork)
    .sort((a, b) => Number(b.scope === 'swarm') - Number(a.scope === 'swarm') || byName(a.name, b.name))
}
