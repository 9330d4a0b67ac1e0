// Host keys that saved connections are pinned to: what was accepted for a machine once counts on every other way to it.
import type { Endpoint } from '../../../shared/model/connection.ts'

/** Fingerprints pinned for this host and port, by targets and jump hosts alike. Pure. */
export function pinnedKeys(endpoints: readonly Endpoint[], host: string, port: number): string[] {
  const hops = endpoints.flatMap((endpoint) => (endpoint.kind === 'ssh' ? [endpoint, ...endpoint.jump] : []))
  const pins = hops.flatMap((hop) =>
    hop.host.toLowerCase() === host.toLowerCase() && hop.port === port && typeof hop.hostKey === 'string'
      ? [hop.hostKey]
      : [],
  )
  return [...new Set(pins)]
}
