// Finds the scheme and the published port at which Traefik serves a router.
import type { Service } from '../model/swarm/service.ts'

export type ProxyPorts = Partial<Pick<Service, 'ports' | 'entryPoints'>>

/** Used if Traefik's entry points cannot be read from its spec. */
const CONVENTIONAL_ENTRY_POINTS = Object.entries({ web: 80, http: 80, websecure: 443, https: 443 }).map(
  ([name, port]) => ({ name, port, hasTls: false, isDefault: false }),
)

const isSecureName = (name: string): boolean => /(?<!in)secure|https/i.test(name)

/**
 * Returns the published port at which a router is reachable. The port is null if all of the router's entry
 * points are unknown or unpublished.
 * @param label the router's `entrypoints` label
 */
export function findRoutePort(
  label: string | undefined,
  routerHasTls: boolean,
  { ports, entryPoints = [] }: ProxyPorts = {},
): { readonly hasTls: boolean; readonly port: number | null } {
  const availableEntryPoints = entryPoints.length > 0 ? entryPoints : CONVENTIONAL_ENTRY_POINTS
  const names = label?.split(',').map((name) => name.trim().toLowerCase())
  const hasDefaults = availableEntryPoints.some(({ isDefault }) => isDefault)
  const candidates = availableEntryPoints
    // The entry point "traefik" is reserved for the dashboard.
    .filter(({ name, isDefault }) => names?.includes(name) ?? (hasDefaults ? isDefault : name !== 'traefik'))
    .flatMap((entry) => {
      const port =
        ports === undefined
          ? entry.port
          : ports.find(({ target, protocol }) => target === entry.port && protocol === 'tcp')?.published
      if (!port) return []
      const isSecure = entry.hasTls || entry.port === 443 || isSecureName(entry.name)
      const hasTls =
        routerHasTls || entry.hasTls || (entryPoints.length === 0 && isSecure && names !== undefined)
      return { hasTls, port, fitsScheme: hasTls === isSecure }
    })
    .sort((a, b) => Number(b.hasTls) - Number(a.hasTls))
  return (
    candidates.find(({ hasTls, port }) => port === (hasTls ? 443 : 80)) ??
    candidates.find(({ fitsScheme }) => fitsScheme) ??
    candidates[0] ?? { hasTls: routerHasTls || isSecureName(label ?? ''), port: null }
  )
}
