import type { Endpoint } from '#shared/model/connection.ts'
import { addressOf, hopName } from '../dockerEndpoints/endpoint.ts'

/** Formats a host for display, for example `root@10.20.0.12 through root@10.20.0.11`. */
export function hostAddress(endpoint: Endpoint): string {
  if (endpoint.kind !== 'ssh') return addressOf(endpoint)
  const through = endpoint.jump.map(hopName).join(', ')
  return `${hopName(endpoint)}${through && ` through ${through}`}`
}
