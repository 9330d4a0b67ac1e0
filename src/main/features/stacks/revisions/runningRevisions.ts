// Finds the revision that each service is currently running. After a failed, stopped or rolled-back deploy, the
// services of a stack can be on different revisions.
import { canonicalizeSpec, findDrift, serviceFields, type FieldDigests } from '../../services/index.ts'
import { toStartedSpec } from '#core/state/read/stoppedSpec.ts'
import { networkNames, type LiveSwarm } from '../model/readLiveSwarm.ts'
import { isAutoscaled, type AutoscaledServices } from '../model/autoscaledReplicas.ts'
import type { StoredRevision } from './revisionTable.ts'

export interface ServiceRevision {
  readonly deployedBy: StoredRevision
  /** Names of the fields that were changed manually. */
  readonly drift: readonly string[]
}

export interface LiveRevisions {
  /** The revision of each service, by service name. Services that Swarmdeck did not deploy are omitted. */
  readonly services: ReadonlyMap<string, ServiceRevision>
  /** The newest revision that any service is running. */
  readonly newest: StoredRevision | null
  /**
   * The newest revision whose deploy reached all of its services. Undoing a deploy rolls back to this
   * revision.
   */
  readonly lastComplete: StoredRevision | null
}

/**
 * @param history the stack's revisions, newest first
 * @param autoscaled the autoscaled services. A change to their replica count does not count as drift.
 */
export function findLiveRevisions(
  history: readonly StoredRevision[],
  live: LiveSwarm,
  stack: string,
  autoscaled: AutoscaledServices = new Set(),
): LiveRevisions {
  const candidates = listSinceLastSuccess(history)
  const names = networkNames(live.networks)
  const services = new Map<string, ServiceRevision>()
  for (const service of live.services) {
    const { name, spec, stack: owner } = service
    if (owner !== stack) continue
    const countsAsDrift = (field: string): boolean =>
      field !== 'replicas' || !isAutoscaled(autoscaled, service)
    const liveFields = serviceFields(canonicalizeSpec(toStartedSpec(spec), names))
    const [closestMatch] = candidates
      .flatMap((candidate) => {
        const deployed = candidate.document.digests[name]
        return deployed === undefined
          ? []
          : [{ deployedBy: candidate, drift: findDrift(liveFields, deployed).filter(countsAsDrift) }]
      })
      // The sort is stable, so the newer revision wins a tie.
      .toSorted((a, b) => a.drift.length - b.drift.length)
    if (closestMatch !== undefined) services.set(name, closestMatch)
  }
  const inUse = new Set([...services.values()].map(({ deployedBy }) => deployedBy))
  const isComplete = (each: StoredRevision): boolean =>
    each.revision.outcome === 'converged' ||
    Object.keys(each.document.digests).every((name) => services.get(name)?.deployedBy === each)
  return {
    services,
    newest: candidates.find((each) => inUse.has(each)) ?? null,
    lastComplete: inUse.size === 0 ? null : (candidates.find(isComplete) ?? null),
  }
}

/** A successful deploy replaces all earlier revisions. */
export const listSinceLastSuccess = (history: readonly StoredRevision[]): StoredRevision[] =>
  history.slice(0, history.findIndex(({ revision }) => revision.outcome === 'converged') + 1 || undefined)

export const getDeployedDigests = ({ services }: LiveRevisions): FieldDigests =>
  Object.fromEntries(
    [...services].map(([name, { deployedBy }]) => [name, deployedBy.document.digests[name] ?? {}]),
  )
