// Checks a recording against the promises of the manual. It must not import the logic that it checks.
import { DAY_MS, HOUR_MS } from '#shared/util/unitSizes.ts'
import { type Message, type Recording, type Sample, type TimelineEntry } from './recording.ts'
import {
  BACKUP_AT,
  CLUSTER_OUTAGES,
  isOneOf,
  minutes,
  OUTAGES,
  SCALE_RULES,
  type FaultKind,
} from './scenarios.ts'

const REACTION_MS = minutes(5)
const BACKUP_MS = minutes(15)
/** Some problems end only with the next backup. */
const RECOVERY_MS = BACKUP_MS + REACTION_MS
/** How much longer "Resolved" may take after the first, the second and any later outage of the same kind. */
const RESOLVE_HOLDS_MS = [0, minutes(30), 3 * HOUR_MS] as const
const MAX_FLAPPING_MESSAGES = 6
const MAX_COPIES_PER_DAY = 12

/** These faults keep Swarmdeck from watching or changing the cluster. */
const BLOCKERS = [...CLUSTER_OUTAGES, 'diskFull'] as const
const WORKER_OUTAGES = ['nodeDown', 'nodeUnreachable'] as const
const BACKUP_BLOCKERS = [...BLOCKERS, ...WORKER_OUTAGES, 'destinationDown'] as const

/** The faults that justify an alert about each topic. */
const CAUSES = {
  cluster: CLUSTER_OUTAGES,
  quorum: ['noQuorum'],
  node: ['nodeDown'],
  web: ['serviceDown'],
  files: ['nodeDown'],
  swarmdeck: ['diskFull'],
  backup: BACKUP_BLOCKERS,
  automation: BACKUP_BLOCKERS,
  held: BACKUP_BLOCKERS,
  downtime: [],
  other: [],
} as const satisfies Record<string, readonly FaultKind[]>
type Topic = keyof typeof CAUSES

/** The outages that must be reported, unless a fault in `hiddenBy` is reported instead. */
const REPORTS: ReadonlyArray<{
  kinds: readonly FaultKind[]
  topics: readonly Topic[]
  hiddenBy: readonly FaultKind[]
  /** Matches the expected problem's key, after its object ID is replaced with the object's name. */
  problemKey: RegExp
}> = [
  { kinds: ['diskFull'], topics: ['swarmdeck'], hiddenBy: [], problemKey: /^monitoring self$/ },
  {
    kinds: CLUSTER_OUTAGES,
    topics: ['cluster', 'quorum'],
    hiddenBy: ['diskFull'],
    problemKey: /^cluster( quorumLost)?$/,
  },
  { kinds: ['nodeDown'], topics: ['node'], hiddenBy: BLOCKERS, problemKey: /^worker nodeDown$/ },
  { kinds: ['serviceDown'], topics: ['web'], hiddenBy: BLOCKERS, problemKey: /^web serviceDown$/ },
]

function getTopic({ cluster }: Message, { ruleName, link }: Message['alerts'][number]): Topic {
  if (cluster === 'Swarmdeck') return ruleName === 'Swarmdeck was down' ? 'downtime' : 'swarmdeck'
  if (ruleName === 'Cluster unreachable') return 'cluster'
  if (ruleName === 'Quorum lost') return 'quorum'
  if (ruleName === 'Node down') return 'node'
  if (ruleName === 'Automation failed' && link === null) return 'held'
  if (ruleName === 'Automation failed') return link?.kind === 'backups' ? 'backup' : 'automation'
  return link?.name === 'web' || link?.name === 'files' ? link.name : 'other'
}

const listAlerts = ({ messages }: Recording) =>
  messages.flatMap((message) =>
    message.alerts.map((alert) => ({
      ...alert,
      at: message.at,
      state: message.state,
      topic: getTopic(message, alert),
      name: `"${alert.ruleName}" (${alert.link?.name ?? message.cluster})`,
    })),
  )

/** Returns the alerts that a reader of the channel believes to be firing. */
function listOpenAlerts(recording: Recording, at: number) {
  const received = listAlerts(recording).filter((alert) => alert.at <= at)
  const exitedAt = findUnrecordedExit(recording, at) ?? 0
  return received.filter(
    (alert, index) =>
      alert.state === 'firing' &&
      // This notice is about the past, so no "Resolved" follows.
      alert.topic !== 'downtime' &&
      !(alert.topic === 'swarmdeck' && alert.at <= exitedAt) &&
      !received.slice(index + 1).some(({ name, since }) => name === alert.name && since === alert.since),
  )
}

/** If Swarmdeck quits with a full disk, it can save neither its alert about the disk nor that it quit on purpose. */
const findUnrecordedExit = ({ samples }: Recording, before: number): number | undefined =>
  samples.findLast((each) => each.at <= before && has(each, ['diskFull']) && has(each, ['quit', 'restart']))
    ?.at

const has = ({ faults }: Sample, kinds: readonly FaultKind[]): boolean =>
  faults.some((kind) => isOneOf(kinds, kind))
const canSend = (sample: Sample): boolean => !has(sample, ['channelDown', 'networkGap'])
const isHeld = ({ filesState }: Sample): boolean => filesState !== 'running'
const namesLastBackup = ({ state, text }: Message): boolean =>
  state === 'firing' && /last good backup/i.test(text)
const getLastDueTime = (firstAt: number, at: number): number =>
  firstAt + Math.floor((at - firstAt) / DAY_MS) * DAY_MS
const getLastBackup = ({ backups }: Recording, at: number): number =>
  backups.findLast((each) => each <= at) ?? 0
const isBackupDue = (recording: Recording, { at }: Sample): boolean =>
  getLastBackup(recording, at) < getLastDueTime(BACKUP_AT, at)

/** Returns the samples at which Swarmdeck has been awake, and the condition true, for `ms` without a break. */
function findLasting({ samples }: Recording, ms: number, condition: (sample: Sample) => boolean): Sample[] {
  let since = Infinity
  return samples.filter((sample) => {
    since = sample.isAwake && condition(sample) ? Math.min(since, sample.at) : Infinity
    return sample.at - since >= ms
  })
}

/** Includes the sample that was current at `from`. */
const findBetween = ({ samples }: Recording, from: number, to: number): Sample[] =>
  samples.filter(({ at }, index) => at <= to && (samples[index + 1]?.at ?? Infinity) > from)

type Violations = Generator<TimelineEntry>

function* checkTold(recording: Recording): Violations {
  for (const { kinds, topics, hiddenBy, problemKey } of REPORTS) {
    const name = `the ${topics[0]} outage`
    const isVisible = (sample: Sample): boolean => has(sample, kinds) && !has(sample, hiddenBy)
    const isOpen = (at: number): boolean =>
      listOpenAlerts(recording, at).some(({ topic }) => topics.includes(topic))
    // An exit loses the undelivered alert about a full disk. "Swarmdeck was down" then covers that time.
    const isReportedAfter = (at: number): boolean =>
      listAlerts(recording).some((each) => {
        const wasLost = topics.includes('swarmdeck') && (findUnrecordedExit(recording, each.at) ?? 0) >= at
        return each.at > at && (topics.includes(each.topic) || (wasLost && each.topic === 'downtime'))
      })
    for (const { at } of findLasting(recording, REACTION_MS, (each) => isVisible(each) && canSend(each)))
      if (!isOpen(at)) yield { at, text: `Told: the channel has no open alert for ${name}` }
    for (const { at, problems } of findLasting(recording, REACTION_MS, isVisible))
      if (!problems.some(({ key, link }) => problemKey.test(link ? key.replace(link.id, link.name) : key)))
        yield { at, text: `Told: no problem is listed for ${name}` }
    for (const { at } of findLasting(recording, REACTION_MS, (each) => isVisible(each) && !canSend(each)))
      if (!isOpen(at) && !isReportedAfter(at))
        yield { at, text: `Told: ${name} was not reported after the channel recovered` }
  }
}

function hasRecovered(recording: Recording, topic: Topic, since: number, endedAt: number): boolean {
  const latest = findBetween(recording, endedAt - minutes(2), endedAt)
  const isOver = (kinds: readonly FaultKind[]): boolean => latest.some((sample) => !has(sample, kinds))
  const all = findBetween(recording, since - BACKUP_MS, endedAt)
  if (topic === 'automation') return !latest.every(hasWrongReplicas)
  if (topic === 'held') return !latest.every(isHeld)
  // A manager without a quorum is reachable, and "Quorum lost" takes over.
  if (topic === 'cluster') return isOver(CLUSTER_OUTAGES.filter((kind) => kind !== 'noQuorum'))
  if (topic !== 'backup') return isOver(CAUSES[topic])
  // The alerts about the rule and the destination both link to the Backups page.
  return (
    getLastBackup(recording, endedAt) >= since ||
    (all.some((sample) => has(sample, ['destinationDown'])) && isOver(['destinationDown']))
  )
}

function* checkTrue(recording: Recording): Violations {
  for (const { at, since, endedAt, topic, name } of listAlerts(recording))
    if (endedAt !== null && !hasRecovered(recording, topic, since, endedAt))
      yield { at, text: `True: ${name} was resolved without a recovery` }
  const isHealthy = (sample: Sample): boolean => !has(sample, [...OUTAGES, 'channelDown'])
  for (const { at, problems } of findLasting(recording, RECOVERY_MS, isHealthy))
    for (const { text } of problems) yield { at, text: `True: "${text}" is still listed` }
  for (const holdMs of RESOLVE_HOLDS_MS)
    for (const { at } of findLasting(recording, RECOVERY_MS + holdMs, isHealthy))
      for (const { topic, name } of listOpenAlerts(recording, at))
        if (getResolveHold(recording, topic) === holdMs)
          yield { at, text: `True: ${name} was never resolved` }
}

function getResolveHold({ samples }: Recording, topic: Topic): number {
  const states = samples.map((sample) => has(sample, CAUSES[topic]))
  const outages = states.filter((isFailing, index) => isFailing && states[index - 1] !== true).length
  return RESOLVE_HOLDS_MS[Math.min(outages, RESOLVE_HOLDS_MS.length) - 1] ?? 0
}

function* checkQuiet(recording: Recording): Violations {
  const { messages, samples, scenario } = recording
  for (const { at, problems } of samples)
    for (const { link, text } of problems)
      if (link?.kind === 'service' && link.name !== 'web' && link.name !== 'files')
        yield { at, text: `Quiet: "${text}" is listed for a healthy service` }
  for (const { at, since, topic, name } of listAlerts(recording)) {
    if (topic === 'downtime' && findUnrecordedExit(recording, at) !== undefined) continue
    const delayMs = topic === 'backup' || topic === 'automation' ? BACKUP_MS : REACTION_MS
    if (!findBetween(recording, since - delayMs, since).some((sample) => has(sample, CAUSES[topic])))
      yield { at, text: `Quiet: ${name} was sent without a cause` }
  }
  // The daily message about overdue backups is extra, and a service that stays paused is an outage of its own.
  const held = findLasting(recording, minutes(1), isHeld)
  const firing = messages.filter(
    (each) => each.state === 'firing' && each.alerts.some((alert) => getTopic(each, alert) !== 'downtime'),
  )
  for (const { at } of firing) {
    const from = at - DAY_MS + HOUR_MS
    const isRecent = (each: { readonly at: number }): boolean => each.at > from && each.at <= at
    const recent = firing.filter(isRecent)
    const causes = scenario.faults.filter(
      (each) => isOneOf(OUTAGES, each.kind) && each.from <= at && each.to > from - DAY_MS,
    )
    const isBackupOnly = causes.every(({ kind }) => isOneOf(['destinationDown', 'nodeUnreachable'], kind))
    const allowed =
      causes.length + Number(!isBackupOnly && recent.some(namesLastBackup)) + Number(held.some(isRecent))
    if (causes.length > 0 && recent.length > allowed) yield { at, text: 'Quiet: more messages than causes' }
  }
  for (const { from, to } of scenario.faults.filter(({ kind }) => kind === 'flapping')) {
    const isAboutWeb = (message: Message): boolean =>
      message.alerts.some(
        (alert) => getTopic(message, alert) === 'web' && alert.since >= from && alert.since <= to,
      )
    const excess = messages.filter(isAboutWeb)[MAX_FLAPPING_MESSAGES]
    if (excess) yield { at: excess.at, text: 'Quiet: flapping sent too many messages' }
  }
}

function* checkBackedUp(recording: Recording): Violations {
  const isDue = (sample: Sample): boolean => isBackupDue(recording, sample)
  for (const { at } of findLasting(
    recording,
    BACKUP_MS,
    (each) => isDue(each) && !has(each, BACKUP_BLOCKERS),
  ))
    yield { at, text: 'Backed up: the backup is possible, but has not run' }
  const canReport = (each: Sample): boolean => isDue(each) && canSend(each) && !has(each, ['diskFull'])
  const afterAnHour = new Set(findLasting(recording, HOUR_MS + REACTION_MS, canReport).map(({ at }) => at))
  for (const { at } of findLasting(recording, RECOVERY_MS, canReport)) {
    // In the first hour, the alert about the cluster comes instead. `checkTold` requires that alert.
    const followsOutage =
      !afterAnHour.has(at) &&
      findBetween(recording, at - REACTION_MS, at).some((each) => has(each, CLUSTER_OUTAGES))
    if (!followsOutage && !listOpenAlerts(recording, at).some(({ topic }) => topic === 'backup'))
      yield { at, text: 'Backed up: the backup is overdue without an alert' }
    const hasMissedTwo = getLastBackup(recording, at) < getLastDueTime(BACKUP_AT, at) - DAY_MS
    const remindedAt = recording.messages.findLast((each) => each.at <= at && namesLastBackup(each))?.at ?? 0
    if (hasMissedTwo && at - remindedAt > DAY_MS + REACTION_MS)
      yield { at, text: 'Backed up: no daily message names the last good backup' }
  }
  for (const copies of Map.groupBy(recording.copies, (at) => getLastDueTime(BACKUP_AT, at)).values()) {
    const at = copies[MAX_COPIES_PER_DAY]
    if (at !== undefined) yield { at, text: 'Backed up: too many retries' }
  }
}

function hasWrongReplicas({ at, batchReplicas }: Sample): boolean {
  const [latest] = SCALE_RULES.toSorted(
    (one, other) => getLastDueTime(other.at, at) - getLastDueTime(one.at, at),
  )
  return batchReplicas !== latest?.replicas
}

function* checkInOrder(recording: Recording): Violations {
  for (const { at } of findLasting(
    recording,
    REACTION_MS,
    (each) => hasWrongReplicas(each) && !has(each, BLOCKERS),
  ))
    yield { at, text: 'In order: batch is not as the latest rule left it' }
}

function* checkReleased(recording: Recording): Violations {
  const canRelease = (sample: Sample): boolean => !has(sample, [...CLUSTER_OUTAGES, ...WORKER_OUTAGES])
  for (const { at, filesState } of findLasting(
    recording,
    REACTION_MS,
    (each) => isHeld(each) && canRelease(each),
  ))
    yield { at, text: `Released: files is still ${filesState}` }
  for (const { at, problems, filesState, filesRanAt } of findLasting(recording, REACTION_MS, isHeld))
    if (
      at - filesRanAt >= REACTION_MS &&
      !problems.some(({ text, because }) => /paused|stopped|scaled/.test(`${text} ${because}`))
    )
      yield { at, text: `Released: no problem says that files is ${filesState}` }
}

/** Returns the first occurrence of each violation. */
export function findViolations(recording: Recording): TimelineEntry[] {
  const checks = [checkTold, checkTrue, checkQuiet, checkBackedUp, checkInOrder, checkReleased]
  const all = [...checks.flatMap((check) => [...check(recording)]), ...recording.uncaughtErrors]
  return [...Map.groupBy(all, ({ text }) => text).values()].flatMap((same) => same.slice(0, 1))
}

/** A run continues after its last fault until everything has recovered, or the time for that has passed. */
export function isFinished(recording: Recording): boolean {
  const sample = recording.samples.at(-1)
  if (!sample?.isAwake) return false
  const lastFaultAt = Math.max(...recording.scenario.faults.map(({ to }) => to))
  if (sample.at < lastFaultAt + REACTION_MS) return false
  const holds = listOpenAlerts(recording, sample.at).map(({ topic }) => getResolveHold(recording, topic))
  const isPending =
    holds.length > 0 ||
    sample.problems.length > 0 ||
    isBackupDue(recording, sample) ||
    hasWrongReplicas(sample) ||
    isHeld(sample)
  return (
    !isPending ||
    findLasting(recording, RECOVERY_MS + Math.max(0, ...holds), ({ at }) => at >= lastFaultAt).length > 0
  )
}
