// If one saved connection has a host's key fingerprint, all other connections to that host trust the key too.
import type { Endpoint } from '#shared/model/connection.ts'

/** Returns the fingerprints saved for this host, whether it is used as a target or as a jump host. */
export function findSavedFingerprints(endpoints: readonly Endpoint[], host: string, port: number): string[] {
  const hops = endpoints.flatMap((endpoint) => (endpoint.kind === 'ssh' ? [endpoint, ...endpoint.jump] : []))
  const fingerprints = hops.flatMap((hop) =>
    hop.host.toLowerCase() === host.toLowerCase() && hop.port === port && typeof hop.hostKey === 'string'
      ? [hop.hostKey]
      : [],
  )
  return [...new Set(fingerprints)]
}
