// How the way to a machine reads, for people.
import type { Endpoint } from '../../../shared/model/connection.ts'
import { addressOf, hopName } from '../endpoints/endpoint.ts'

/** As in `root@10.20.0.12 through root@10.20.0.11`; endpoints without a login read as a connection's do. */
export function hostAddress(endpoint: Endpoint): string {
  if (endpoint.kind !== 'ssh') return addressOf(endpoint)
  const through = endpoint.jump.map(hopName).join(', ')
  return `${hopName(endpoint)}${through && ` through ${through}`}`
}
