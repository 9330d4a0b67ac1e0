// Turns findings, failures and alerts into one row per cause.
import type { Service } from '#shared/model/swarm/service.ts'
import { isTaskProblem } from '#shared/services/serviceSeverity.ts'
import type { ClusterHealth, HealthReason } from '#shared/state/cluster.ts'
import { isDeployProblem } from '#shared/state/deployProblem.ts'
import { isCounted, type Problem, type ProblemRow } from '#shared/state/problem.ts'
import type { ClusterState } from '../clusterState.ts'
import { getFindingKey } from './finding.ts'
import { blamesService } from '#shared/state/legacyText.ts'

export interface ProblemSources {
  /** Failures, open alerts and the host's outage. Of several with one key, the first is shown. */
  readonly reported: readonly Problem[]
  /** The end of each current mute, by problem key. */
  readonly mutes: ReadonlyMap<string, string>
  /** This installation's open alerts, with their problem keys. */
  readonly alerts: ReadonlyArray<{ readonly id: number; readonly key: string; readonly since: string }>
}

export interface ProblemGroup {
  readonly row: ProblemRow
  /** Includes the problems of the affected services. */
  readonly members: readonly Problem[]
}

type Cluster = Pick<ClusterState, 'nodes' | 'services'>
/** By row ID. */
type Groups = Map<string, Problem[]>

const LOST_NODE_KINDS = new Set<Problem['kind']>(['nodeDown', 'nodeLeft', 'managerUnreachable'])
const NODE_KINDS = new Set<Problem['kind']>([...LOST_NODE_KINDS, 'nodeDraining', 'nodePaused'])

const isCritical = ({ severity }: Pick<Problem, 'severity'>): boolean => severity === 'critical'

export function groupProblems(
  cluster: Cluster,
  { reasons, ongoing }: Pick<ClusterHealth, 'reasons' | 'ongoing'>,
  { reported, mutes, alerts }: ProblemSources,
): ProblemGroup[] {
  const fromFinding = (finding: HealthReason): Problem => {
    const { subject = '', cause: _cause, ...details } = finding
    const key = getFindingKey(finding)
    const link =
      finding.kind === 'deployIncomplete'
        ? ({ kind: 'stack', id: subject, name: subject } as const)
        : finding.link
    return { ...details, link, key, mutedUntil: mutes.get(key) ?? null }
  }
  const problems = reasons.map(fromFinding)
  const byKey = new Map(problems.map((each) => [each.key, each]))
  const alertStarts = new Map(alerts.map(({ key, since }) => [key, since]))
  for (const each of problems) {
    const node =
      each.kind === 'nodeDown' && isCritical(each) ? cluster.nodes.get(each.link?.id ?? '') : undefined
    if (node === undefined) continue
    // Docker records only a node's last change, which can also be a drain or a new label.
    const since = alertStarts.get(each.key) ?? node.updatedAt
    each.downSince = Date.parse(since) < Date.parse(node.updatedAt) ? since : node.updatedAt
  }
  for (const each of reported) {
    const known = byKey.get(each.key)
    if (known === undefined) {
      const added = { ...each, mutedUntil: mutes.get(each.key) ?? null }
      byKey.set(each.key, added)
      problems.push(added)
    } else known.evidence ??= each.evidence
  }

  const lostManager = reasons.find(
    ({ kind, link }) =>
      LOST_NODE_KINDS.has(kind) && cluster.nodes.get(link?.id ?? '')?.manager?.reachability === 'unreachable',
  )
  const groups: Groups = Map.groupBy(problems, ({ kind, link, key }) => {
    const subject = kind === 'quorumTight' ? lostManager?.link : link
    return subject?.kind === 'node' || subject?.kind === 'service' ? subject.id : key
  })

  const unavailable = new Map(
    [...ongoing, ...reasons].filter(({ kind }) => NODE_KINDS.has(kind)).map((each) => [each.link?.id, each]),
  )
  // Removing an old entry fixes no service, so its row must not hide their remedies.
  for (const { kind, action, link } of ongoing)
    if (kind === 'nodeLeft' && action?.action.kind === 'node.remove') unavailable.delete(link?.id)
  const missingReplicas = new Set(reasons.filter(isMissingReplicas).map(getFindingKey))
  const effects: Groups = new Map()
  const rowOfService = new Map<Service, string>()
  for (const [id, group] of groups) {
    const service = cluster.services.get(id)
    if (service === undefined || !group.some((each) => isTaskProblem(each) || each.kind === 'siteDown'))
      continue
    const nodeIds = group.every(({ key }) => missingReplicas.has(key))
      ? (service.reason?.unavailableNodes ?? []).filter((each) => unavailable.has(each))
      : []
    rowOfService.set(service, nodeIds[0] ?? id)
    if (nodeIds.length > 0) groups.delete(id)
    for (const nodeId of nodeIds) append(effects, nodeId, group)
  }
  // A drain is intentional, and becomes a problem only if a service cannot run elsewhere.
  for (const id of effects.keys()) {
    const finding = unavailable.get(id)
    if (finding !== undefined && ongoing.includes(finding))
      groups.set(id, [fromFinding(finding), ...(groups.get(id) ?? [])])
  }
  for (const each of problems) if (each.kind === 'failure') mergeFailure(each, groups, rowOfService)
  for (const finding of reasons.filter(isDeployProblem)) {
    const own = byKey.get(getFindingKey(finding))
    const row = [...groups.values()].find((group) =>
      group.some(({ key }) => key === `deploy ${finding.subject}`),
    )
    if (own === undefined || row === undefined) continue
    // A failed migration is the cause of its deploy's failure, and a missing service is its effect.
    if (row.includes(own)) row.unshift(...row.splice(row.indexOf(own), 1))
    else if (groups.delete(own.key)) row.push(own)
  }

  return [...groups]
    .map(([id, group]) => toGroup(id, group, effects.get(id) ?? [], cluster))
    .sort((a, b) => Number(isCritical(b.row)) - Number(isCritical(a.row)))
}

const isMissingReplicas = ({ kind, cause }: HealthReason): boolean =>
  kind === 'serviceDown' || kind === 'serviceDegraded' || (kind === 'siteDown' && cause === 'service')

function append(groups: Groups, id: string, problems: readonly Problem[]): void {
  const group = groups.get(id) ?? []
  group.push(...problems)
  groups.set(id, group)
}

/** Moves the services that a failure left broken into its row. If they already have a cause, it joins that row. */
function mergeFailure(failure: Problem, groups: Groups, rowOfService: Map<Service, string>): void {
  const broken = [...rowOfService].filter(([service]) => isLeftBroken(service, failure))
  const rowId = broken.find(([{ id }, row]) => id !== row)?.[1] ?? failure.key
  groups.delete(failure.key)
  append(groups, rowId, [failure])
  for (const [service] of broken) {
    const own = groups.get(service.id)
    if (own === undefined) continue
    groups.delete(service.id)
    // A failed job is the cause of its run's failure, so it comes first.
    const isRun = rowId === failure.key && failure.concerns?.some(({ kind }) => kind === 'service')
    if (isRun === true && service.reason?.final === true) groups.get(rowId)?.unshift(...own)
    else append(groups, rowId, own)
    rowOfService.set(service, rowId)
  }
}

function isLeftBroken({ id, name, stack, updatedAt }: Service, failure: Problem): boolean {
  const { key, concerns, startedAt } = failure
  const isTarget = (kind: string, reference: string | null): boolean =>
    concerns?.some((each) => each.kind === kind && each.id === reference) === true
  if (isTarget('service', name) || isTarget('service', id)) return true
  // An app's deploy has no `concerns`.
  if (![name, stack].some((each) => key === `deploy ${each}`) && !isTarget('stack', stack)) return false
  // Another service of the stack may have been broken before.
  return Date.parse(updatedAt) >= Date.parse(startedAt ?? '') || blamesService(failure, name)
}

function toGroup(
  id: string,
  problems: Problem[],
  effects: readonly Problem[],
  { services }: Cluster,
): ProblemGroup {
  const members = [...problems, ...effects]
  const affected = new Set(effects.flatMap(({ link }) => services.get(link?.id ?? '') ?? []))
  const [firstEnd = null] = members.flatMap(({ mutedUntil }) => mutedUntil ?? []).sort()
  return {
    members,
    row: {
      id,
      severity: members.some(isCritical) ? 'critical' : 'degraded',
      problems,
      affected: [...affected].map((each) => ({
        id: each.id,
        name: each.name,
        stack: each.stack,
        isDown: each.running === 0,
      })),
      mutedUntil: members.some(isCounted) ? null : firstEnd,
    },
  }
}
