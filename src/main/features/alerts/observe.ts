// Evaluates the alert rules against a snapshot of a cluster.
import type { AlertRule } from '../../../shared/model/alert.ts'
import type { ClusterHealth } from '../../../shared/model/cluster.ts'
import type { TaskFigures } from '../../../shared/model/metrics.ts'
import type { Service } from '../../../shared/model/service.ts'
import { remembered } from '../../../shared/util/remembered.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import type { Measured } from '../metrics/index.ts'
import type { Found } from './alertBook.ts'
import type { Failure } from './failures.ts'

export interface Observation {
  readonly rule: AlertRule
  /** Identifies the problem, even if its text changes. */
  readonly key: string
  readonly found: Found
  /** Undefined if the observation does not come from a health finding. */
  readonly finding?: Finding
}
type Finding = ClusterHealth['reasons'][number]['kind']

export interface Observed {
  readonly holding: readonly Observation[]
  /** Whether a problem cannot be evaluated right now, so its alert neither fires nor resolves. */
  readonly isUnknown: (key: string) => boolean
}

export interface Seen {
  readonly name: string
  readonly state: ClusterState
  readonly health: ClusterHealth | null
  /** Null if no metrics are being collected. */
  readonly figures: Measured | null
  /** Operations that failed and have not succeeded since. */
  readonly failures: () => readonly Failure[]
}

const figureWords = { cpu: 'CPU', memory: 'memory', disk: 'disk' } as const
export const oldMs = 3 * 60_000

export function observe(rules: readonly AlertRule[], seen: Seen, now: number): Observed {
  const { state } = seen
  const isAway = state.link.state === 'reconnecting' || (state.link.state === 'failed' && state.synced)
  const isLive = state.link.state === 'connected' && state.problem === null && seen.health !== null
  const used = usedOf(seen, now)
  const holding = rules
    .filter(({ on }) => on)
    .flatMap((rule) => {
      const { when } = rule
      if (when.kind === 'away') return isAway ? [away(rule, seen)] : []
      if (when.kind === 'failed') return failed(rule, when, seen)
      if (when.kind === 'self' || !isLive) return []
      return (when.kind === 'figure' ? overused(rule, when, seen, used) : findings(rule, when, seen)).filter(
        ({ found }) => concerns(rule, found, state),
      )
    })
  const kinds = new Map(rules.map(({ id, when }) => [id, when]))
  return {
    holding,
    isUnknown: (key) => {
      const [ruleId = '', subject = ''] = key.split(' ')
      const when = kinds.get(ruleId)
      if (when?.kind === 'away') return state.link.state === 'connecting'
      if (when?.kind === 'failed' || when?.kind === 'self') return false
      if (!isLive) return true
      return (
        when?.kind === 'figure' &&
        (state.nodes.has(subject) || state.services.has(subject)) &&
        used(subject, when.figure) === null
      )
    },
  }
}

/** A problem of Swarmdeck itself, or null if there is none. Problems with different subjects are separate alerts. */
export type SelfCheck =
  (Pick<Found, 'severity' | 'text' | 'because' | 'remedy'> & { readonly subject?: string }) | 'unknown' | null
export type SelfChecks = Readonly<Record<When<'self'>['what'], SelfCheck>>

/** @param isOffline nothing outside this computer can be checked */
export function observeSelf(rules: readonly AlertRule[], checks: SelfChecks, isOffline: boolean): Observed {
  const checkOf = ({ when }: AlertRule): SelfCheck => {
    if (when.kind !== 'self') return null
    return isOffline && when.what !== 'downtime' ? 'unknown' : checks[when.what]
  }
  return {
    holding: rules.flatMap((rule) => {
      const check = rule.on ? checkOf(rule) : null
      if (check === null || check === 'unknown') return []
      const { subject = 'self', ...found } = check
      return [{ rule, key: `${rule.id} ${subject}`, found: { ...found, ruleName: rule.name, link: null } }]
    }),
    isUnknown: (key) => rules.some((rule) => key.startsWith(`${rule.id} `) && checkOf(rule) === 'unknown'),
  }
}

const away = (rule: AlertRule, { name, state: { link } }: Seen): Observation => ({
  rule,
  key: `${rule.id} cluster`,
  found: {
    ruleName: rule.name,
    severity: 'critical',
    text: `${name} is unreachable`,
    because: link.state === 'reconnecting' || link.state === 'failed' ? link.error.message : null,
    remedy: 'Swarmdeck keeps trying to reconnect. The swarm itself may still be running normally.',
    link: null,
  },
})

type When<K extends AlertRule['when']['kind']> = Extract<AlertRule['when'], { kind: K }>

const findings = (rule: AlertRule, { findings: kinds }: When<'finding'>, { health }: Seen): Observation[] =>
  (health?.reasons ?? [])
    .filter(({ kind }) => kinds.includes(kind) || (kind === 'nodeLeft' && kinds.includes('nodeDown')))
    .map(({ kind, severity, text, because, remedy, link, subject }) => ({
      rule,
      key: `${rule.id} ${link?.id ?? subject ?? 'cluster'} ${topicOf(kind)}`,
      finding: kind,
      found: { ruleName: rule.name, severity, text: asSentence(text, link), because, remedy, link },
    }))

/**
 * A failing manager is first unreachable and then down, and the reverse when it recovers. A node that left the
 * swarm also appears as down until its Docker reports that it left. Each sequence counts as one outage.
 */
export const topicOf = (kind: Finding): Finding =>
  kind === 'managerUnreachable' || kind === 'nodeLeft' ? 'nodeDown' : kind

const failed = (rule: AlertRule, { what }: When<'failed'>, { failures }: Seen): Observation[] =>
  failures()
    .filter((each) => each.what === what)
    .filter(({ target }) => rule.only.length === 0 || rule.only.includes(target))
    .map((failure) => ({
      rule,
      key: `${rule.id} ${failure.about}`,
      found: {
        ruleName: rule.name,
        severity: 'degraded',
        text: failure.text,
        because: failure.because,
        concerns: failure.concerns,
        ...helpFor(failure),
      },
    }))

function helpFor({ stack, isBackup, rule, remedy }: Failure): Pick<Found, 'remedy' | 'link'> {
  if (stack !== undefined)
    return {
      remedy: 'Review the plan and deploy it manually.',
      link: { kind: 'stack', id: stack, name: stack },
    }
  if (isBackup === true)
    return {
      remedy: 'See the Backups page for missing backups and their destinations.',
      link: { kind: 'backups', id: 'backups', name: 'Backups' },
    }
  if (rule !== undefined)
    return {
      remedy: 'The rule’s runs show the details.',
      link: { kind: 'rule', id: rule.id, name: rule.name },
    }
  return { remedy: remedy ?? 'See the Activity page for details.', link: null }
}

/** Capitalizes the text of a finding, unless it starts with a name. */
const asSentence = (text: string, link: Found['link']): string =>
  link !== null && text.startsWith(link.name) ? text : text.charAt(0).toUpperCase() + text.slice(1)

export const subjectsOf = (
  of: 'node' | 'service',
  { nodes, services }: ClusterState,
): NonNullable<Found['link']>[] =>
  of === 'node'
    ? [...nodes.values()].map(({ id, hostname: name }) => ({ kind: 'node', id, name }))
    : [...services.values()].map(({ id, name }) => ({ kind: 'service', id, name }))

/** The usage of a node, or of a service's busiest task, as a percentage of its limit. Null if unknown. */
type Used = (id: string, figure: When<'figure'>['figure']) => number | null

function overused(
  rule: AlertRule,
  { of, figure, over }: When<'figure'>,
  { state }: Seen,
  used: Used,
): Observation[] {
  return subjectsOf(of, state).flatMap((link): Observation[] => {
    const percent = used(link.id, figure)
    if (percent === null || percent < over) return []
    const what = `${Math.floor(percent)}% of ${of === 'node' ? 'its' : 'the'} ${figureWords[figure]}`
    return [
      {
        rule,
        key: `${rule.id} ${link.id}`,
        found: {
          ruleName: rule.name,
          severity: percent >= 95 && of === 'node' ? 'critical' : 'degraded',
          text: `${link.name} uses ${what}${of === 'node' ? '' : ' available to it'}`,
          because: null,
          remedy:
            of === 'service'
              ? 'Increase its limit, or spread the work over more replicas.'
              : figure === 'disk'
                ? 'Open Machine on the node’s page to see disk usage and free up space.'
                : null,
          link,
        },
      },
    ]
  })
}

export function usedOf({ figures, state: { nodes, services } }: Seen, now: number): Used {
  const byNode = new Map((figures?.nodes ?? []).map((node) => [node.nodeId, node]))
  const isFresh = (at: string | undefined): boolean => at !== undefined && now - Date.parse(at) <= oldMs
  return (id, figure) => {
    if (nodes.has(id)) {
      const node = byNode.get(id)
      // The last metrics of a lost node are stale.
      if (node === undefined || !isFresh(node.at) || nodes.get(id)?.state !== 'ready') return null
      if (figure === 'cpu') return node.cpuPercent
      return figure === 'memory'
        ? share(node.memoryUsed, node.memoryTotal)
        : share(node.diskUsed, node.diskTotal)
    }
    if (figures === null || figure === 'disk' || !isFresh(figures.at)) return null
    return highestShares(figures.tasks, services, nodes)[figure].get(id) ?? null
  }
}

/** The highest usage percentage among each service's tasks, by service id. */
const highestShares = remembered(
  (tasks: Measured['tasks'], services: ClusterState['services'], nodes: ClusterState['nodes']) => {
    const highest = { cpu: new Map<string, number>(), memory: new Map<string, number>() }
    for (const task of tasks) {
      const service = services.get(task.serviceId)
      if (service === undefined) continue
      for (const figure of ['cpu', 'memory'] as const) {
        const used = shareOf(service, task, nodes, figure)
        if (used !== null && used > (highest[figure].get(service.id) ?? -1))
          highest[figure].set(service.id, used)
      }
    }
    return highest
  },
)

/** Relative to the task's limit, or to its node's capacity if it has no limit. */
export function shareOf(
  { cpuLimit }: Pick<Service, 'cpuLimit'>,
  task: TaskFigures,
  nodes: ClusterState['nodes'],
  figure: 'cpu' | 'memory',
): number | null {
  const node = nodes.get(task.nodeId)
  return figure === 'cpu'
    ? share(task.cpuPercent, (cpuLimit || (node?.nanoCpus ?? 0)) / 1e7)
    : share(task.memoryUsed, task.memoryLimit ?? node?.memoryBytes ?? null)
}

const share = (used: number | null, total: number | null): number | null =>
  used === null || !total ? null : (100 * used) / total

export function concerns(
  { only }: AlertRule,
  { link }: Pick<Found, 'link'>,
  { services }: ClusterState,
): boolean {
  if (only.length === 0) return true
  if (link === null) return false
  const stack = link.kind === 'service' ? (services.get(link.id)?.stack ?? null) : null
  return only.includes(link.name) || (stack !== null && only.includes(stack))
}
