// Finds the revision that each live service is running. After a failed, stopped or rolled-back deploy, the
// services of a stack can be on different revisions.
import { canonical, driftOf, serviceFields, type FieldDigests } from '../services/index.ts'
import { networkNames, type LiveSwarm } from './liveStack.ts'
import { isScaled, type ScaledByLoad } from './presentReplicas.ts'
import type { KeptRevision } from './revisionTable.ts'

export interface StandingService {
  readonly by: KeptRevision
  /** Names of the fields that were changed manually. */
  readonly drift: readonly string[]
}

export interface StandingDeploys {
  /** By service name. Omits services that Swarmdeck did not deploy. */
  readonly services: ReadonlyMap<string, StandingService>
  /** The newest revision that any service is running. */
  readonly newest: KeptRevision | null
  /** The newest revision that was fully deployed, which is the target of an undo. */
  readonly whole: KeptRevision | null
}

/**
 * @param history newest first
 * @param scaledByLoad autoscaled services, whose replica count is not drift
 */
export function standingDeploys(
  history: readonly KeptRevision[],
  live: LiveSwarm,
  stack: string,
  scaledByLoad: ScaledByLoad = new Set(),
): StandingDeploys {
  const converged = history.findIndex(({ revision }) => revision.outcome === 'converged')
  const since = converged === -1 ? history : history.slice(0, converged + 1)
  const names = networkNames(live.networks)
  const services = new Map<string, StandingService>()
  for (const service of live.services) {
    const { name, spec, stack: owner } = service
    if (owner !== stack) continue
    const isOther = (field: string): boolean => field !== 'replicas' || !isScaled(scaledByLoad, service)
    const now = serviceFields(canonical(spec, names))
    const [nearest] = since
      .flatMap((by) => {
        const deployed = by.document.digests[name]
        return deployed === undefined ? [] : [{ by, drift: driftOf(now, deployed).filter(isOther) }]
      })
      // The sort is stable, so the newer revision wins a tie.
      .toSorted((a, b) => a.drift.length - b.drift.length)
    if (nearest !== undefined) services.set(name, nearest)
  }
  const standing = new Set([...services.values()].map(({ by }) => by))
  const isWhole = (each: KeptRevision): boolean =>
    each.revision.outcome === 'converged' ||
    Object.keys(each.document.digests).every((name) => services.get(name)?.by === each)
  return {
    services,
    newest: since.find((each) => standing.has(each)) ?? null,
    whole: standing.size === 0 ? null : (since.find(isWhole) ?? null),
  }
}

export const digestsStanding = ({ services }: StandingDeploys): FieldDigests =>
  Object.fromEntries([...services].map(([name, { by }]) => [name, by.document.digests[name] ?? {}]))
