import { byName } from '../../../../shared/text/naturalSort.ts'
import type { Network } from '../../../../shared/model/swarm/network.ts'
import type { Engine } from '../../docker/engine.ts'
import { requestJson } from '../../docker/readRequests.ts'
import { parseList } from '../../docker/fieldSchemas.ts'
import { normalizeNetwork } from '../records/networkRecord.ts'

/**
 * Lists all networks on the connected manager (GET /networks). Swarm-scoped networks come first, and each
 * group is sorted by name.
 */
export async function listNetworks(engine: Engine, signal: AbortSignal): Promise<Network[]> {
  const raw = await requestJson(engine, { path: '/networks', about: 'the networks' }, signal)
  return parseList(raw, 'the networks')
    .map(normalizeNetwork)
    .sort((a, b) => Number(b.scope === 'swarm') - Number(a.scope === 'swarm') || byName(a.name, b.name))
}
