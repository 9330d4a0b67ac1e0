// Reads the problems that are not part of the cluster state: failures, open alerts and the always-on host's outage.
import { canSeeCluster } from '#shared/access/access.ts'
import type { Caller } from '#shared/contract/index.ts'
import { isTaskProblem } from '#shared/services/serviceSeverity.ts'
import { alertResources, NO_CLUSTER, type Alert } from '#shared/state/alert.ts'
import { wasInterrupted, type Operation } from '#shared/state/operation.ts'
import type { Problem } from '#shared/state/problem.ts'
import {
  evaluateRules,
  getProblemKey,
  isFailure,
  toFailureDetails,
  type createAlertsFeature,
  parseAlertKey,
} from '../alerts/index.ts'
import type { HostProblems } from '../alwaysOnHost/index.ts'
import type { ProblemSources } from '#core/state/health/groupProblems.ts'

export interface SourceDeps {
  readonly alerts: Pick<
    ReturnType<typeof createAlertsFeature>,
    'store' | 'mutes' | 'auditMutes' | 'findSnapshot'
  >
  readonly host: HostProblems
  readonly operations: () => readonly Operation[]
}

export type Viewer = Pick<Caller, 'via' | 'access'>

/** The link has admin rights on the host, so only the desktop window may use it. */
export const canUseHost = ({ via, access }: Viewer): boolean => via === 'desktop' && access === undefined

export const isInScope = (
  { access }: Viewer,
  connectionId: string,
  problem: Pick<Problem, 'link' | 'concerns'>,
): boolean => access?.stacks?.has(connectionId, alertResources(problem)) ?? true

export function readSources(deps: SourceDeps, connectionId: string, viewer: Viewer): ProblemSources {
  const { store, mutes: muteStore, findSnapshot } = deps.alerts
  const snapshot = findSnapshot(connectionId)
  if (snapshot === undefined) return { reported: [], mutes: new Map(), alerts: [] }
  const now = Date.now()
  const { rules } = store.settings()
  // Alerts about Swarmdeck itself are real, so the demo must not mute them. They can also reveal other hosts.
  const seesSelf = !snapshot.demo && (viewer.access === undefined || canSeeCluster(viewer.access, NO_CLUSTER))
  const open = [connectionId, ...(seesSelf ? [NO_CLUSTER] : [])]
    .flatMap((id) => [...store.listFiring(id).values()])
    .map(({ alert }) => ({ alert, key: getProblemKey(alert, rules) }))
  const firingRules = rules.filter(
    ({ id, when }) => when.kind !== 'self' && open.some(({ alert }) => alert.ruleId === id),
  )
  const { failing, observe } = evaluateRules(firingRules, snapshot, now)
  // An alert stays open for a minute after its problem has gone. Findings come from the newer cluster state.
  const current = new Set(failing.flatMap(({ key, finding }) => (finding === undefined ? key : [])))
  const isReplaced = (key: string): boolean => {
    const { kind } = parseAlertKey(key)
    return snapshot.connection.state === 'ok' && (isTaskProblem({ kind }) || kind === 'outOfMemory')
  }
  const isCurrent = ({ key, ruleId }: Alert): boolean =>
    !firingRules.some(({ id }) => id === ruleId) ||
    current.has(key) ||
    (observe(key) === 'unknown' && !isReplaced(key))

  const onHost = canUseHost(viewer) ? deps.host.list(connectionId) : { problems: [], alerts: [] }
  const remote = [...onHost.problems, ...onHost.alerts.map(fromAlert)]
  const reported = [
    ...snapshot
      .failures()
      .filter(isFailure)
      .map((failure): Problem => ({
        ...toFailureDetails(failure),
        key: failure.about,
        kind: 'failure',
        startedAt: failure.startedAt,
        services: failure.services,
        mutedUntil: null,
      })),
    ...deps
      .operations()
      .filter((each) => each.connectionId === connectionId && wasInterrupted(each) && !each.supersededBy)
      .map(fromInterrupted),
    ...remote,
    ...open.filter(({ alert }) => isCurrent(alert)).map(fromAlert),
  ]
  // A later entry wins, because an alert can also be muted and unmuted by its ID.
  const ends = new Map([
    ...remote.flatMap(({ key, mutedUntil }) => (mutedUntil === null ? [] : [[key, mutedUntil] as const])),
    ...muteStore.read(connectionId),
    ...open.map(({ key, alert }) => [key, alert.mutedUntil ?? ''] as const),
  ])
  return {
    reported: reported.filter((each) => isInScope(viewer, connectionId, each)),
    mutes: new Map([...ends].filter(([, until]) => Date.parse(until) > now)),
    alerts: open.map(({ alert: { id, since }, key }) => ({ id, key, since })),
  }
}

function fromAlert({ alert, key }: { readonly alert: Alert; readonly key: string }): Problem {
  const { severity, text, because, evidence, remedy, link, concerns, host, mutedUntil } = alert
  const kind = alert.isHostFailure === true ? 'failure' : 'alert'
  return { key, kind, severity, text, because, evidence, remedy, link, concerns, host, mutedUntil }
}

const fromInterrupted = ({ title, target, error }: Operation): Problem => ({
  key: `operation ${target.name}`,
  kind: 'failure',
  severity: 'degraded',
  text: `${title} was interrupted`,
  because: error?.message ?? null,
  remedy: 'Retry or clear it in the list of operations at the bottom of the window.',
  link: null,
  concerns:
    target.kind === 'service' || target.kind === 'stack' ? [{ kind: target.kind, id: target.name }] : null,
  mutedUntil: null,
})
