// Which deploy from here each live service stands by: after one that failed, was stopped or rolled back, some may be as it left
// them and others as one before did.
import { canonical, driftOf, serviceFields, type FieldDigests } from '../services/index.ts'
import { networkNames, type LiveSwarm } from './liveStack.ts'
import { isScaled, type ScaledByLoad } from './presentReplicas.ts'
import type { KeptRevision } from './revisionTable.ts'

export interface StandingService {
  readonly by: KeptRevision
  /** Names of the fields that are otherwise: somebody changed them by hand. */
  readonly drift: readonly string[]
}

export interface StandingDeploys {
  /** By name; without services that no deploy from here made. */
  readonly services: ReadonlyMap<string, StandingService>
  /** The newest that a service stands by; null where none does. */
  readonly newest: KeptRevision | null
  /** The newest that is live as a whole, or was: what going back leads to. Never one that got half way. */
  readonly whole: KeptRevision | null
}

/** @param history newest first @param scaledByLoad their replicas are nobody's change by hand. Pure. */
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
      // Of two that are as near the newer one stays first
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

/** What each service was deployed with. */
export const digestsStanding = ({ services }: StandingDeploys): FieldDigests =>
  Object.fromEntries([...services].map(([name, { by }]) => [name, by.document.digests[name] ?? {}]))
