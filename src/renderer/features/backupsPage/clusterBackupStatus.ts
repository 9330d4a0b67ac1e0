// Combines a cluster's data backups, cluster definitions and backup rules into one status.
import type { AutomationState } from '#shared/state/automation.ts'
import { isDamaged } from '#shared/storage/backup.ts'
import {
  isAvailable,
  isOldBackup,
  OLD_BACKUP_TEXT,
  type BackupOverview,
  type DataWithBackups,
  type DestinationState,
} from '#shared/storage/backupOverview.ts'
import type { DefinitionSummary } from '#shared/storage/clusterDefinitionManifest.ts'
import { formatList } from '#ui/format.ts'
import { findLastGoodBackup, getDataStatus, stateOrder } from '../backups/backupLabels.ts'
import { getDefinitionStatus } from '../backups/clusterRebuild/selectClusterDefinition.ts'

interface ProblemStatus {
  readonly kind: 'problem'
  readonly status: 'bad' | 'warn' | 'idle'
  readonly text: string
  readonly detail: string
  /** The destination whose passphrase is missing. */
  readonly locked?: DestinationState
}

interface BackedUp {
  readonly kind: 'backedUp'
  /** The time of the least recent backup, among the newest backups of all volumes and databases. */
  readonly at: string
  readonly total: number
  readonly tested: number
  /** What a rebuild of the cluster would lack. */
  readonly lacks: 'stack files and secrets' | 'secrets' | null
  readonly destinations: readonly string[]
}

export type ClusterBackupStatus = (
  | { readonly kind: 'running' }
  | { readonly kind: 'unknown' }
  /** `hasUnused` is true if removed data or another swarm has backups. */
  | { readonly kind: 'none'; readonly hasUnused: boolean }
  | ProblemStatus
  | BackedUp
) & {
  /** The backup rule that runs next. */
  readonly nextRule: AutomationState | undefined
}

export interface BackupStatusInput {
  readonly overview: Pick<BackupOverview, 'data' | 'destinations' | 'missingHost'>
  readonly rules: readonly AutomationState[]
  /** The definitions of this swarm, newest first. */
  readonly definitions: readonly DefinitionSummary[]
  readonly isRunning: boolean
}

const destinationsOf = ({ actions }: AutomationState): string[] =>
  actions.flatMap((action) => (action.kind === 'backup.create' ? action.destination : []))

export function getClusterBackupStatus(input: BackupStatusInput): ClusterBackupStatus {
  const rules = input.rules.filter((rule) => rule.on && destinationsOf(rule).length > 0)
  const [nextRule] = rules
    .filter(({ nextAt }) => nextAt !== null)
    .sort((a, b) => (a.nextAt ?? '').localeCompare(b.nextAt ?? ''))
  const isPartial = input.overview.missingHost !== undefined
  if (input.isRunning && !isPartial) return { kind: 'running', nextRule }
  const data = input.overview.data.filter(
    ({ state, excluded }) => state !== 'unused' && !excluded && state !== 'excluded',
  )
  const definition = input.definitions.find(({ stack }) => stack === null) ?? input.definitions[0]
  const newest = [
    ...data.flatMap((each) => findLastGoodBackup(each) ?? each.copies[0] ?? []),
    ...(definition ? [definition] : []),
  ]
  const destinations = [...new Set(newest.map(({ destination }) => destination))].sort()
  const isStarted = newest.length > 0
  // A container's folder can stay without a backup for long. Like new data, it must not hide other problems.
  const covered = data.filter(
    ({ containers, state, isScheduled }) =>
      isScheduled !== true && (containers === undefined || state !== 'none'),
  )
  const problem =
    findDestinationProblem(input.overview.destinations, [
      ...destinations,
      ...rules.flatMap(destinationsOf),
    ]) ??
    findRuleProblem(rules) ??
    (isStarted
      ? (findDataProblem(covered) ??
        findDefinitionProblem(definition) ??
        findOlderDamage(data) ??
        findDataProblem(data))
      : undefined)
  if (problem !== undefined) return { ...problem, nextRule }
  if (isPartial) return { kind: 'unknown', nextRule }
  // The definition counts only if there is no data, because a rule may back up the data without it.
  const [at] = (data.length > 0 ? newest.slice(0, data.length) : newest)
    .map(({ createdAt }) => createdAt)
    .sort()
  if (at === undefined)
    return { kind: 'none', hasUnused: input.overview.data.some(({ copies }) => copies.length > 0), nextRule }
  if (data.length === 0 && nextRule === undefined && isOldBackup(at))
    return { kind: 'problem', status: 'warn', text: 'Out of date', detail: OLD_BACKUP_TEXT, nextRule }
  return {
    kind: 'backedUp',
    at,
    total: data.length,
    tested: data.filter(({ lastTest }) => lastTest?.passed === true).length,
    lacks:
      definition === undefined
        ? 'stack files and secrets'
        : definition.secretValues || definition.needsSecrets === false
          ? null
          : 'secrets',
    destinations,
    nextRule,
  }
}

/** A damaged manifest is reported at any destination, because its backup may belong to this cluster. */
function findDestinationProblem(
  all: BackupOverview['destinations'],
  used: readonly string[],
): ProblemStatus | undefined {
  const locked = all.find(({ name, lacksPassphrase }) => lacksPassphrase && used.includes(name))
  if (locked !== undefined)
    return {
      kind: 'problem',
      status: 'bad',
      text: `The passphrase of ${locked.name} is missing`,
      detail: 'No backup can be made or restored there until you enter it again.',
      locked,
    }
  const [found] = all.flatMap(({ name, problem }) =>
    problem !== null && (used.includes(name) || isAvailable(problem)) ? { name, problem } : [],
  )
  if (found === undefined) return undefined
  const { name, problem } = found
  return isAvailable(problem)
    ? {
        kind: 'problem',
        status: 'warn',
        text: `A backup in ${name} cannot be read`,
        detail: `${problem.message} ${problem.hint}`,
      }
    : {
        kind: 'problem',
        status: 'bad',
        text: `${name} is unavailable`,
        detail: `${problem.message} Its backups are listed as last seen.`,
      }
}

function findRuleProblem(rules: readonly AutomationState[]): ProblemStatus | undefined {
  const failed = rules.find(({ isFailing }) => isFailing === true)
  if (failed !== undefined)
    return {
      kind: 'problem',
      status: 'bad',
      text: `The rule “${failed.name}” failed`,
      detail:
        failed.problem?.code === 'backupRetry'
          ? failed.problem.text
          : failed.last?.outcome === 'failed'
            ? failed.last.detail
            : '',
    }
  const blocked = rules.find(({ problem }) => problem !== null)
  return (
    blocked && {
      kind: 'problem',
      status: 'warn',
      text: `The rule “${blocked.name}” cannot run`,
      detail: blocked.problem?.text ?? '',
    }
  )
}

function findDataProblem(data: readonly DataWithBackups[]): ProblemStatus | undefined {
  const byLabel = Map.groupBy(
    data.filter(({ state }) => state !== 'backedUp' && state !== 'unknown'),
    (each) => getDataStatus(each).word,
  )
  const [affected = []] = stateOrder.map((word) => byLabel.get(word)).filter(Boolean)
  if (affected[0] === undefined) return undefined
  const { status, word } = getDataStatus(affected[0])
  const names = formatList([...new Set(affected.map(({ name }) => name))], 3)
  if (affected[0].isScheduled === true)
    return { kind: 'problem', status: 'idle', text: `First backup scheduled: ${names}`, detail: '' }
  return { kind: 'problem', status: status === 'bad' ? 'bad' : 'warn', text: `${word}: ${names}`, detail: '' }
}

function findOlderDamage(data: readonly DataWithBackups[]): ProblemStatus | undefined {
  const names = new Set(data.flatMap(({ name, copies }) => (copies.some(isDamaged) ? name : [])))
  if (names.size === 0) return undefined
  const text = `Older backups are damaged: ${formatList([...names], 3)}`
  return { kind: 'problem', status: 'warn', text, detail: '' }
}

function findDefinitionProblem(definition: DefinitionSummary | undefined): ProblemStatus | undefined {
  if (definition === undefined) return undefined
  const { status, word } = getDefinitionStatus(definition)
  return status === 'bad' || status === 'warn'
    ? {
        kind: 'problem',
        status,
        text: `Cluster definition: ${word.toLowerCase()}`,
        detail: 'Test it under Advanced to see the cause.',
      }
    : undefined
}
