// The invariants that must hold after every step. These functions are pure: runStep.ts collects the observations.
import type { Backup } from './backupLedger.ts'
import type { DataCopy, Task } from './lab.ts'
import type { BackupRequest } from './step.ts'
import type { Outcome } from './swarmdeck.ts'
import { serviceName, unpinnedWorkloads, type WorkloadName } from './workloads.ts'
import type { Write } from './writer.ts'

export interface Violation {
  readonly invariant:
    // The service still has every acknowledged write, unless a backup was restored.
    | 'writes-survive'
    // No content of a host folder is deleted on any node. A restore or move may only set it aside.
    | 'old-data-survives'
    // A new backup restores every write from before it started. Older backups still match their checksums.
    | 'backup-restores'
    // A backup disappears only when its own rule has made enough newer ones.
    | 'backups-survive'
    // Every service accepts writes again within `RECOVERY_TIMEOUT_MS`.
    | 'services-run'
    // A service that Swarmdeck stopped runs within `RESTART_TIMEOUT_MS` of a failure, unless its node was killed.
    | 'stops-are-short'
    // A successful action did what it was asked to do.
    | 'success-is-true'
    // Without a failure, an action succeeds or is refused with status 409. With a failure, it still finishes.
    | 'actions-complete'
    // An image rule deploys only a newly pushed image, and only once. It restarts no running or unchanged job.
    | 'rules-do-no-harm'
    // Without a failure, a move's data goes from the old node's sshd straight to the new node.
    | 'moves-are-direct'
    // No transfer key, login, temporary folder or restic container outlives its limit in leftovers.ts.
    | 'nothing-left-behind'
  readonly detail: string
}

/** The data and location of one workload before, during and after a test step. */
export interface History {
  readonly workload: WorkloadName
  readonly taskBefore: Task
  readonly taskAfter: Task
  /** The writes that the workload had stored when the action started. */
  readonly before: ReadonlySet<string>
  /** The writes that the workload acknowledged during the step, in order. */
  readonly during: readonly Write[]
  /** The writes that the workload has stored at the end of the step. */
  readonly after: ReadonlySet<string>
  /**
   * The writes found in any volume or host folder of the workload, on any node. They are collected only if
   * Swarm moved the service. Otherwise this is null.
   */
  readonly anywhere: ReadonlySet<string> | null
}

const missingFrom = (present: ReadonlySet<string>, wanted: Iterable<string>): string[] =>
  [...wanted].filter((id) => !present.has(id))

const summarize = (ids: readonly string[]): string =>
  ids.length <= 2 ? ids.join(', ') : `${ids.length} writes (${ids[0]} to ${ids.at(-1)})`

const formatLocation = ({ node, volume }: Task): string => `${volume} on ${node}`

/**
 * Returns whether Swarm rescheduled an unpinned workload because its node was killed. Local volumes do not
 * follow a task, so the workload sees an empty or outdated volume on the new node. This is not data loss, as
 * long as each write still exists on some node.
 */
export function movedBySwarm(
  { workload, taskBefore, taskAfter, during }: Omit<History, 'anywhere'>,
  killedNode: string | undefined,
): boolean {
  const tasks = [taskAfter, ...during.map(({ task }) => task)]
  if (!unpinnedWorkloads.includes(workload) || tasks.every(({ node }) => node === taskBefore.node))
    return false
  return killedNode === taskBefore.node
}

/**
 * Checks that no acknowledged write was lost. Restoring a backup is allowed to discard newer writes. If the
 * step restored a backup, `restored` holds the writes in that backup.
 */
export function checkWrites(
  history: History,
  outcome: Outcome,
  restored: ReadonlySet<string> | null,
): Violation[] {
  const { workload, taskBefore, taskAfter, before, during, after, anywhere } = history
  const lost = missingFrom(anywhere ?? after, [...before, ...during.map(({ id }) => id)])
  const where = `it used ${formatLocation(taskBefore)} and now uses ${formatLocation(taskAfter)}`
  const loss: Violation[] =
    lost.length === 0
      ? []
      : [{ invariant: 'writes-survive', detail: `${workload} lost ${summarize(lost)}; ${where}` }]
  if (restored === null || outcome.status === 'refused') return loss
  if (anywhere !== null) return missingFrom(anywhere, restored).length === 0 ? [] : loss
  const mismatch = compareWithBackup(history, restored)
  if (mismatch === null) return []
  // After an unsuccessful restore, the volume must hold either the old data or the backup's data, never a mix.
  if (outcome.status !== 'succeeded') return loss
  return [{ invariant: 'success-is-true', detail: `after the restore, ${workload} ${mismatch}; ${where}` }]
}

/**
 * After a restore, the service must have exactly the writes in the backup plus the writes that it acknowledged
 * since the restore. Returns a description of the difference, or null if there is none.
 */
function compareWithBackup(
  { taskAfter, before, during, after }: History,
  restored: ReadonlySet<string>,
): string | null {
  const switchIndex = during.findIndex(
    ({ id, task }) => after.has(id) || task.container === taskAfter.container,
  )
  const sinceSwitch = switchIndex === -1 ? [] : during.slice(switchIndex).map(({ id }) => id)
  const missing = missingFrom(after, [...restored, ...sinceSwitch])
  if (missing.length > 0) return `lacks ${summarize(missing)}`
  const leftOver = missingFrom(restored, before).filter((id) => after.has(id))
  return leftOver.length === 0 ? null : `still has ${summarize(leftOver)} of the replaced data`
}

/**
 * Checks that no content of a host folder was deleted on any node. A restore or move may only set it aside.
 * @param before the workload's host folders, including the set-aside ones, when the step started
 */
export function checkHostFolders(
  { taskBefore, taskAfter, before: writes, during }: History,
  before: readonly DataCopy[],
  after: readonly DataCopy[],
): Violation[] {
  const tasks = [taskBefore, taskAfter, ...during.map(({ task }) => task)]
  const lostWrites = [...new Set(tasks.map(({ node }) => node))].flatMap((node) => {
    const stored = new Set(after.flatMap((copy) => (copy.node === node ? [...copy.writes] : [])))
    const lost = missingFrom(stored, [
      ...(node === taskBefore.node ? writes : []),
      ...during.filter(({ task }) => task.node === node).map(({ id }) => id),
    ])
    return lost.length === 0 ? [] : [`no folder on ${node} has ${summarize(lost)}`]
  })
  const unused = before.filter(({ node, folder }) => node !== taskBefore.node || folder !== taskBefore.volume)
  return [...lostWrites, ...findDeletedCopies(unused, after)].map((detail) => ({
    invariant: 'old-data-survives',
    detail,
  }))
}

/**
 * Describes the outdated copies that no longer exist on their node under any name. The current data includes
 * the writes of an outdated copy, so the two are told apart by their log file's identity.
 */
export const findDeletedCopies = (before: readonly DataCopy[], after: readonly DataCopy[]): string[] =>
  before
    .filter(
      ({ node, fileId, writes }) =>
        writes.size > 0 &&
        !after.some(
          (copy) =>
            copy.node === node && copy.fileId === fileId && missingFrom(copy.writes, writes).length === 0,
        ),
    )
    .map(({ node, folder }) => `the old content of ${folder} on ${node} is gone`)

/**
 * Checks that each new backup contains all writes that were made before the action started. If a backup action
 * succeeded, also checks that it created a backup of the workload.
 */
export function checkNewBackups(
  { workload, taskBefore, before, anywhere }: History,
  added: readonly Backup[],
  request: BackupRequest | undefined,
  outcome: Outcome,
): Violation[] {
  if (anywhere !== null) return []
  const currentDataBackups = added.filter(
    ({ name, node }) =>
      name === serviceName(workload) || (name === taskBefore.volume && node === taskBefore.node),
  )
  if (
    currentDataBackups.length === 0 &&
    outcome.status === 'succeeded' &&
    request?.workloads.includes(workload)
  )
    return [
      { invariant: 'success-is-true', detail: `there is no new backup of ${formatLocation(taskBefore)}` },
    ]
  return currentDataBackups.flatMap(({ path, writes }): Violation[] => {
    const missing = writes === null ? [] : missingFrom(writes, before)
    return missing.length === 0
      ? []
      : [{ invariant: 'backup-restores', detail: `${path} lacks ${summarize(missing)}` }]
  })
}

/** Checks that a requested backup did not read an old copy on another node. */
export const checkOldCopies = (
  { taskBefore }: History,
  added: readonly Backup[],
  request: BackupRequest | undefined,
): Violation[] =>
  added
    .filter(
      ({ name, node }) => request !== undefined && name === taskBefore.volume && node !== taskBefore.node,
    )
    .map(({ path, node }) => ({
      invariant: 'backup-restores',
      detail: `${path} is of the old copy on ${node}`,
    }))

/**
 * Checks that no backup was deleted too early. A rule may delete only its own backups, and only if enough
 * newer ones remain. All manual backups count as one extra rule.
 */
export function checkPruning(
  before: readonly Backup[],
  after: readonly Backup[],
  request: BackupRequest | undefined,
): Violation[] {
  const removedBackups = before.filter(({ path }) => !after.some((backup) => backup.path === path))
  return removedBackups.flatMap(({ path, workload, owner, createdAt }): Violation[] => {
    const violation = (why: string): Violation[] => [
      { invariant: 'backups-survive', detail: `${path} (${owner}) is gone or marked as bad, ${why}` },
    ]
    if (request === undefined) return violation('although no backup ran')
    if (owner !== null && owner !== request.owner) return violation(`after the ${request.owner} backup`)
    const newer = after.filter(
      (other) => other.workload === workload && other.owner === request.owner && other.createdAt > createdAt,
    )
    return newer.length >= request.keep ? [] : violation(`although it is among the last ${request.keep}`)
  })
}

/** Each workload has more incompressible data than this. A login alone takes a few kilobytes. */
const MIN_MOVED_BYTES = 500_000

export function checkRoute({ status }: Outcome, directBytes: number | undefined): Violation[] {
  if (status !== 'succeeded' || directBytes === undefined || directBytes >= MIN_MOVED_BYTES) return []
  return [
    { invariant: 'moves-are-direct', detail: `the old node sent only ${directBytes} bytes to the new node` },
  ]
}

/**
 * Checks that an action fails only when the test injected a failure. A rejected action does not count as
 * failed. Without this check, the test would pass even if every action failed.
 */
export function checkOutcome({ status, detail }: Outcome, hadFailure: boolean): Violation[] {
  if (status === 'succeeded' || status === 'refused' || (hadFailure && status !== 'stuck')) return []
  return [{ invariant: 'actions-complete', detail: `${status}: ${detail}` }]
}
