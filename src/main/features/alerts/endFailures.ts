// Ends the failure of a deploy, service update or node change once its target is healthy again or has been removed.
// The audit log records this, so that an old failure is not shown again if the target later breaks.
import { readAppRecord } from '#shared/apps/appStateLabels.ts'
import { isLive } from '#shared/model/connection.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Core } from '#core/core.ts'
import { startPeriodicJob } from '#core/jobs/periodicJob.ts'
import type { Lease } from '#core/store/crossProcessLease.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import type { AuditLog, FailureEntry } from '#core/store/auditLog.ts'
import type { FailedDeploy } from '../stacks/index.ts'
import { DEPLOY_ACTIONS, listOpenFailures, UPDATE_ACTIONS } from './failedOperations.ts'

const END_FAILURES_INTERVAL_MS = 5000
/** A service that keeps crashing looks healthy between its crashes. */
const HEALTHY_POLLS = 30_000 / END_FAILURES_INTERVAL_MS
/** Comparing a stack with its revision needs several requests. */
const RECHECK_POLLS = 4 * HEALTHY_POLLS

/** These have reached their goal once the nodes are healthy. */
const NODE_REPAIRS = /^node\.openPort|^swarm\.(?:forceNew|renewAddress|startEngine|unlock)/
/** With healthy nodes, these have left nothing wrong. A script's failure stays, because nobody may have seen it. */
const NODE_CHANGES = /^node\.(?:availability|drain|remove|role)|^swarm\.(?:addMachines|join)/

interface EndFailuresDeps {
  readonly audit: AuditLog
  readonly runsDeploy: (connectionId: string, deploy: FailedDeploy) => Promise<boolean>
}

interface HealthyStreak {
  /** Changes when a service is updated or a task restarts. */
  readonly fingerprint: string
  readonly since: string
  polls: number
}

export function createEndFailuresFeature(
  { store, clusters, deps }: Core,
  runsDeploy: EndFailuresDeps['runsDeploy'],
) {
  const poll = createFailureEnder({ audit: store.audit, runsDeploy })
  return {
    background: (lease: Lease) =>
      startPeriodicJob({
        intervalMs: END_FAILURES_INTERVAL_MS,
        holdsLease: () => lease.held,
        log: deps.log,
        failureMessage: 'Could not check whether a failed deploy has recovered',
        failureLevel: 'warn',
        run: () => Promise.all(clusters.all().map(({ id }) => poll(id, clusters.snapshot(id)))),
      }),
  }
}

export function createFailureEnder({ audit, runsDeploy }: EndFailuresDeps) {
  /** By connection ID, then by audit entry ID. */
  const streaks = new Map<string, Map<number, HealthyStreak>>()

  async function isInEffect(
    id: string,
    entry: FailureEntry,
    state: ClusterState,
    service: Service,
  ): Promise<boolean> {
    const { what, target: stack, at: startedAt, outcome, failure } = entry
    // Its services either work on the new volume, or were migrated back.
    if (what === 'volume.migrate') return true
    if (!DEPLOY_ACTIONS.has(what)) return UPDATE_ACTIONS.has(what) && outcome !== 'rolledBack'
    const version = outcome === 'rolledBack' ? undefined : failure.version
    if (what.startsWith('stack.'))
      return runsDeploy(id, { swarmId: state.info?.swarmId ?? '', stack, startedAt, revisionId: version })
    const current = readAppRecord(service.labels)?.versions.find(({ image }) => image === service.image)
    return service.image === version || (current !== undefined && current.at > startedAt)
  }

  return async (connectionId: string, state: ClusterState | null): Promise<void> => {
    const before = streaks.get(connectionId)
    const current = new Map<number, HealthyStreak>()
    streaks.set(connectionId, current)
    if (!isLive(state)) return
    for (const entry of listOpenFailures(audit, connectionId)) {
      const isRepair = NODE_REPAIRS.test(entry.what)
      if (isRepair || (NODE_CHANGES.test(entry.what) && entry.via !== 'rest')) {
        const polls = areNodesHealthy(entry, state) ? (before?.get(entry.id)?.polls ?? 0) + 1 : 0
        current.set(entry.id, { fingerprint: '', since: '', polls })
        if (polls > HEALTHY_POLLS) audit.noteFailure(entry.id, { end: isRepair ? 'recovered' : 'removed' })
        continue
      }
      const services = findServices(entry, state)
      const [first] = services
      if (first === undefined) {
        // A first deploy can fail before it creates any service.
        if (entry.failure.hasExisted === true) audit.noteFailure(entry.id, { end: 'removed' })
        continue
      }
      if (entry.failure.hasExisted !== true) audit.noteFailure(entry.id, { hasExisted: true })
      if (!areHealthy(services)) continue
      const fingerprint = services.map(({ version, restarts }) => `${version} ${restarts}`).join()
      const known = before?.get(entry.id)
      const streak =
        known?.fingerprint === fingerprint
          ? known
          : { fingerprint, since: new Date().toISOString(), polls: 0 }
      current.set(entry.id, streak)
      if (!haveSitesResponded(services, state, streak.since)) continue
      if (
        streak.polls++ % RECHECK_POLLS === HEALTHY_POLLS &&
        (await isInEffect(connectionId, entry, state, first))
      )
        audit.noteFailure(entry.id, { end: 'recovered' })
    }
  }
}

function findServices({ what, target, failure }: FailureEntry, { services }: ClusterState): Service[] {
  if (what === 'volume.migrate')
    return [...services.values()].filter(({ name }) => failure.services?.includes(name))
  // A failed removal can leave volumes or networks behind.
  if (!/^(?:stack|service|app)\.|^volume\.(?:un)?mount/.test(what) || what.endsWith('.remove')) return []
  const field = what.startsWith('stack.') ? 'stack' : 'name'
  return [...services.values()].filter((service) => service[field] === target)
}

/** Checks all nodes if the target is the swarm, or a node that has been removed. */
function areNodesHealthy({ target }: FailureEntry, { nodes, brokenRoutes = [] }: ClusterState): boolean {
  const named = [...nodes.values()].filter(({ hostname }) => hostname === target)
  return (
    named.every(({ availability }) => availability === 'active') &&
    (named.length > 0 ? named : [...nodes.values()]).every(
      ({ id, state, manager }) =>
        state === 'ready' &&
        manager?.reachability !== 'unreachable' &&
        !brokenRoutes.some(({ from, to }) => from === id || to === id),
    )
  )
}

function areHealthy(services: readonly Service[]): boolean {
  const active = services.filter(({ health }) => health !== 'stopped')
  return (
    active.length > 0 &&
    active.every(
      ({ health, withoutData }) =>
        (health === 'running' || health === 'complete') && withoutData.length === 0,
    )
  )
}

const haveSitesResponded = (
  services: readonly Service[],
  { sites = [] }: ClusterState,
  since: string,
): boolean =>
  sites
    .filter(({ serviceId, state }) => state !== 'skipped' && services.some(({ id }) => id === serviceId))
    .every(({ state, checkedAt }) => state === 'up' && (checkedAt ?? '') >= since)
