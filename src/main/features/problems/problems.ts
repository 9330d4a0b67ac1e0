// Keeps each cluster's list of problems current, and mutes its rows.
import { isDeepStrictEqual } from 'node:util'
import { allStacksRequiredMessage } from '#shared/access/stackScope.ts'
import type { Caller } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { isTaskProblem } from '#shared/services/serviceSeverity.ts'
import { NO_CLUSTER, UNTIL_RESOLVED } from '#shared/state/alert.ts'
import type { ProblemRow } from '#shared/state/problem.ts'
import { memoize } from '#shared/util/memoize.ts'
import type { Log } from '#core/deps.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import type { Clusters } from '#core/state/clusters.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { clusterHealth } from '#core/state/health/health.ts'
import { getStateForCaller } from '#core/state/scopedState.ts'
import { groupProblems, type ProblemGroup, type ProblemSources } from '#core/state/health/groupProblems.ts'
import { HOST_OUTAGE_KEY, listKeysOfMute, parseProblemKey } from '../alerts/index.ts'
import { canUseHost, isInScope, readSources, type SourceDeps } from './readSources.ts'

interface ProblemsDeps extends SourceDeps {
  readonly clusters: Pick<Clusters, 'snapshot' | 'all' | 'onChange'>
  readonly log: Log
}

/** Another process can write alerts and failures, so they are polled. */
const POLL_INTERVAL_MS = 2_000
/** Mutes are checked once a minute. */
const RECOVERY_CHECKS = 2
/** After a deploy, it can take ten minutes until a service counts as crash looping again. */
const SERVICE_RECOVERY_CHECKS = 11

const groupState = memoize((sources: ProblemSources, state: ClusterState) =>
  groupProblems(state, state.synced ? clusterHealth(state) : { reasons: [], ongoing: [] }, sources),
)

export class Problems {
  readonly #deps: ProblemsDeps
  readonly #listeners = new Set<() => void>()
  /** By cluster and viewer. Filled only while there are listeners. */
  readonly #cache = new Map<
    string,
    { readonly sources: ProblemSources; readonly read: () => ProblemSources }
  >()
  #stopPolling = (): void => {}
  /** For how many checks in a row each muted problem has been gone. */
  #goneChecks = new Map<string, number>()

  constructor(deps: ProblemsDeps) {
    this.#deps = deps
  }

  list(connectionId: string, caller: Caller): ProblemRow[] {
    const key = `${connectionId} ${caller.via} ${caller.access?.id}`
    const read = () => readSources(this.#deps, connectionId, caller)
    const sources = this.#cache.get(key)?.sources ?? read()
    if (this.#listeners.size > 0) this.#cache.set(key, { sources, read })
    return this.#group(connectionId, caller, sources).map(({ row }) => row)
  }

  /** Also fires if a cluster or connection changes. Returns an unsubscribe function. */
  onChange(listener: () => void): () => void {
    if (this.#listeners.size === 0)
      this.#stopPolling = startPeriodicJob({
        intervalMs: POLL_INTERVAL_MS,
        log: this.#deps.log,
        failureMessage: 'Problems could not be read',
        run: () => {
          const entries = [...this.#cache.values()]
          if (entries.some(({ sources, read }) => !isDeepStrictEqual(sources, read()))) this.#invalidate()
        },
      })
    this.#listeners.add(listener)
    const unsubscribe = this.#deps.clusters.onChange(listener)
    return () => {
      unsubscribe()
      this.#listeners.delete(listener)
      if (this.#listeners.size > 0) return
      this.#stopPolling()
      this.#cache.clear()
    }
  }

  async mute(connectionId: string, ids: string[], until: string | null, caller: Caller): Promise<void> {
    const { alerts, host, clusters } = this.#deps
    const sources = readSources(this.#deps, connectionId, caller)
    const wanted = new Set(ids)
    const problems = this.#group(connectionId, caller, sources).flatMap(({ row, members }) =>
      wanted.has(row.id) ? members : members.filter(({ key }) => wanted.has(key)),
    )
    if (!problems.every((each) => isInScope(caller, connectionId, each)))
      throw new AppError('access.denied', `${allStacksRequiredMessage}.`, {
        hint: 'The problem also affects other stacks, so nothing was muted.',
      })
    // The always-on host may not see the problem of a service or node at the moment that the user mutes it.
    const state = clusters.snapshot(connectionId)
    const unlisted = (caller.access?.stacks ? [] : ids).filter((key) => {
      const { objectId, kind } = parseProblemKey(key)
      return until === null || (kind !== '' && (state?.services.has(objectId) || state?.nodes.has(objectId)))
    })
    const keys = new Set([...problems.map(({ key }) => key), ...unlisted])
    const covered = new Set([...keys].flatMap(listKeysOfMute))
    alerts.mutes.set(connectionId, keys, until)
    alerts.store.mute(
      sources.alerts.flatMap(({ id, key }) => (covered.has(key) ? id : [])),
      until,
    )
    // The always-on host records the mutes of its own problems, which this installation's tokens cannot see.
    const ownKeys = new Set([HOST_OUTAGE_KEY, ...alerts.store.listFiring(NO_CLUSTER).keys()])
    const muted = problems.flatMap(({ key, text, host: reporter }) =>
      reporter === undefined ? { connectionId: ownKeys.has(key) ? NO_CLUSTER : connectionId, text } : [],
    )
    const later = unlisted.filter((key) => until !== null && !problems.some((each) => each.key === key))
    for (const { objectId } of later.map(parseProblemKey))
      muted.push({
        connectionId,
        text: state?.services.get(objectId)?.name ?? state?.nodes.get(objectId)?.hostname ?? '',
      })
    alerts.auditMutes(muted, until, caller)
    this.#invalidate()
    if (canUseHost(caller)) await host.mute(connectionId, keys, until)
  }

  /** Removes the mutes that have expired, and those that were to last until a recovery that has now happened. */
  endResolvedMutes(caller: Caller): void {
    const { alerts, clusters } = this.#deps
    const goneChecks = new Map<string, number>()
    for (const [id, mutes] of Map.groupBy(alerts.mutes.list(), ({ connectionId }) => connectionId)) {
      const state = clusters.snapshot(id)
      const isKnown = state?.link.state === 'connected' && state.synced && state.problem === null
      if (!isKnown && clusters.all().some((each) => each.id === id)) continue
      const groups = this.#group(id, caller, readSources(this.#deps, id, caller))
      const current = new Set(
        groups.flatMap(({ members }) => members.flatMap(({ key }) => listKeysOfMute(key))),
      )
      const ended = mutes.filter(({ key, until }) => {
        if (until !== UNTIL_RESOLVED) return Date.parse(until) <= Date.now()
        const { objectId, kind } = parseProblemKey(key)
        const health = state?.services.get(objectId)?.health
        if (current.has(key) || health === 'updating' || health === 'rollingBack') return false
        const checks = (this.#goneChecks.get(`${id} ${key}`) ?? 0) + 1
        goneChecks.set(`${id} ${key}`, checks)
        return checks >= (isTaskProblem({ kind }) ? SERVICE_RECOVERY_CHECKS : RECOVERY_CHECKS)
      })
      if (ended.length > 0) alerts.mutes.set(id, new Set(ended.map(({ key }) => key)), null)
    }
    this.#goneChecks = goneChecks
  }

  #group(connectionId: string, caller: Caller, sources: ProblemSources): ProblemGroup[] {
    const state = this.#deps.clusters.snapshot(connectionId)
    return state === null ? [] : groupState(sources, getStateForCaller(caller, state))
  }

  #invalidate(): void {
    this.#cache.clear()
    for (const listener of this.#listeners) listener()
  }
}
