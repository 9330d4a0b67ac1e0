// Reports to the alerts whether backups reach each destination. A destination and the rules that write to it share
// one check, so that one outage raises one alert.
import { createHash } from 'node:crypto'
import type { Action } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { isSound } from '#shared/storage/backup.ts'
import { isAvailable } from '#shared/storage/backupOverview.ts'
import { toSentence } from '#shared/text/strings.ts'
import { DAY_MS, HOUR_MS, MINUTE_MS } from '#shared/util/unitSizes.ts'
import { pluralize } from '#core/actions/previewText.ts'
import type { WorkCheck } from '../alerts/index.ts'
import type { StoredBackup } from './backupTypes.ts'
import { dataIdOfBackup } from './inventory/backupIdentity.ts'
import { maskError } from './storage/destinationPrivacy.ts'
import type { StoredDestination } from './storage/destinationStore.ts'
import { isInUse } from './inventory/backupStatus.ts'
import type { ClusterState } from '#core/state/clusterState.ts'

/** `unknown` means that the backup is due, and may still succeed soon. */
export type RuleBackupState =
  | { readonly state: 'ok' | 'unknown' }
  | {
      readonly state: 'failed' | 'overdue'
      readonly cause: string
      /** Data is overdue if it has no backup since this time. */
      readonly since: string
      readonly destination?: string
    }

/** An enabled automation rule. */
export interface ActiveRule {
  readonly id: string
  readonly name: string
  readonly actions: readonly Action[]
  /** The last two scheduled times, most recent first. Empty if the rule has no schedule. */
  readonly due: readonly Date[]
  /** The error of the last run, or null if it did not fail. */
  readonly failed: string | null
  readonly backup: RuleBackupState
}

type Cluster = Pick<ClusterState, 'synced' | 'services' | 'nodes'>

interface CheckInput {
  readonly state: Cluster | null
  readonly rules: readonly ActiveRule[]
  /** The saved destinations that the cluster's rules or backups use. */
  readonly destinations: readonly StoredDestination[]
  /** The cluster's backups, newest first. */
  readonly stored: readonly StoredBackup[]
  readonly isDown: (destination: StoredDestination) => boolean
  readonly lacksPassphrase: (destination: StoredDestination) => boolean
}

export const backupActionsOf = ({ actions }: Pick<ActiveRule, 'actions'>) =>
  actions.filter((action) => action.kind === 'backup.create')

export const writesTo = (rule: Pick<ActiveRule, 'actions'>, name: string | undefined): boolean =>
  backupActionsOf(rule).some(({ destination }) => destination === name)

export function checkDestinations(input: CheckInput): WorkCheck[] {
  const { rules, destinations } = input
  // A rule can name a destination that does not exist.
  const names = new Set([
    ...destinations.map(({ name }) => name),
    ...rules.flatMap(backupActionsOf).map(({ destination }) => destination),
  ])
  return [...[...names].map((name) => checkWrites(name, input)), ...destinations.map(checkManifests)]
}

const failureAt = (target: string) => ({ what: 'automation', target, isBackup: true }) as const

function checkWrites(
  name: string,
  { rules: all, destinations, stored, state, isDown, lacksPassphrase }: CheckInput,
): WorkCheck {
  const rules = all.filter((rule) => writesTo(rule, name))
  // The key changes with the rules, so that removing a failed rule does not count as a recovery.
  const ids = rules.map(({ id }) => id).sort()
  const about = `backups ${name} ${createHash('sha256').update(ids.join()).digest('hex').slice(0, 8)}`
  const saved = destinations.find((each) => each.name === name)
  const outage =
    saved?.problem && !isAvailable(saved.problem)
      ? maskError(AppError.fromData(saved.problem), saved).message
      : null
  const backups = stored.filter(({ destination }) => destination === name)
  const isListed = saved?.seenAt !== null
  // It comes first, because no other remedy lets the next backup succeed.
  if (saved !== undefined && rules.length > 0 && lacksPassphrase(saved))
    return {
      ...failureAt(name),
      about,
      text: `The backup passphrase of ${name} is missing`,
      because:
        `No backup can be made or restored there until you enter it again. ${describeLastBackup(backups, { state, isListed })}`.trim(),
      remedy: 'Enter the passphrase on the Backups page.',
    }
  for (const rule of rules) {
    const { id, backup } = rule
    if (!('cause' in backup)) continue
    const blamed = writesTo(rule, backup.destination)
      ? backup.destination
      : backupActionsOf(rule)[0]?.destination
    if (blamed !== name) continue
    const isFailed = backup.state === 'failed'
    return {
      ...failureAt(rule.name),
      about,
      text: isFailed ? 'Backup failed' : 'Backup is overdue',
      because:
        `${toSentence((isFailed ? outage : null) ?? backup.cause)} ${describeLastBackup(selectBackupsOf(rule, backups), { state, isListed, dueSince: backup.since })}`.trim(),
      rule: { id, name: rule.name },
    }
  }
  const isDue = rules.some(({ backup }) => backup.state !== 'ok')
  if (saved === undefined || outage === null) return { about, state: isDue ? 'unknown' : 'ok' }
  if (!isDown(saved)) return { about, state: 'unknown' }
  return {
    ...failureAt(name),
    about,
    text: isDue ? 'Backup failed' : 'Backups cannot be stored',
    because: `${outage} ${describeLastBackup(backups, { state, isListed })}`.trim(),
  }
}

function checkManifests({ name, problem }: StoredDestination): WorkCheck {
  const about = `manifests ${name}`
  if (problem === null) return { about, state: 'ok' }
  if (!isAvailable(problem)) return { about, state: 'unknown' }
  return { ...failureAt(name), about, text: `A backup in ${name} cannot be read`, because: problem.message }
}

/** Selects the backups of the rule's data, including manual backups. */
export const selectBackupsOf = (
  rule: Pick<ActiveRule, 'id' | 'actions'>,
  backups: readonly StoredBackup[],
): StoredBackup[] =>
  backups.filter(
    ({ ruleId, name, service }) =>
      ruleId === rule.id ||
      backupActionsOf(rule).some(({ sources, stack }) =>
        sources.length === 0
          ? stack === undefined || service?.startsWith(`${stack}_`) === true
          : sources.some((source) => name === (source.kind === 'volume' ? source.volume : source.service)),
      ),
  )

interface LastBackupOptions {
  readonly state: Cluster | null
  /** False if this installation has never listed the destination, which may have more backups. */
  readonly isListed: boolean
  /** If only some of the data has been backed up since this time, the rest is described. */
  readonly dueSince?: string
}

/** Leaves out data that no service uses, and a removed node's copy of data that is now on another node. */
function selectInUse(newest: readonly StoredBackup[], state: Cluster | null): readonly StoredBackup[] {
  if (state?.synced !== true) return newest
  const hostnames = new Set([...state.nodes.values()].map(({ hostname }) => hostname))
  const byName = Map.groupBy(newest, ({ name }) => name)
  const used = newest.filter(
    (each) => (hostnames.has(each.node) || byName.get(each.name)?.[0] === each) && isInUse([each], state),
  )
  return used.length > 0 ? used : newest
}

/** @param backups newest first */
export function describeLastBackup(
  backups: readonly StoredBackup[],
  { state, isListed, dueSince = '' }: LastBackupOptions,
): string {
  if (!isListed) return ''
  const newest = [...Map.groupBy(backups.filter(isSound), dataIdOfBackup).values()].flatMap(
    ([first]) => first ?? [],
  )
  const times = selectInUse(newest, state).map(({ createdAt }) => createdAt)
  const time = times.find((each) => each < dueSince) ?? times[0]
  if (time !== undefined && dueSince !== '' && time >= dueSince)
    return `Other data was saved ${formatBackupAge(time)} ago.`
  return `Last good backup: ${time === undefined ? 'none' : `${formatBackupAge(time)} ago`}.`
}

export function formatBackupAge(createdAt: string): string {
  const ms = Date.now() - Date.parse(createdAt)
  if (ms >= 2 * DAY_MS) return pluralize(Math.floor(ms / DAY_MS), 'day')
  if (ms >= HOUR_MS) return pluralize(Math.floor(ms / HOUR_MS), 'hour')
  return pluralize(Math.max(1, Math.floor(ms / MINUTE_MS)), 'minute')
}
