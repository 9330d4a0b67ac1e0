import type { StackRevision } from '#shared/model/swarm/stack.ts'
import type { LabeledStatus } from '#ui/status/status.ts'

const outcomes: Readonly<Record<StackRevision['outcome'], LabeledStatus>> = {
  running: { status: 'busy', word: 'In progress' },
  converged: { status: 'ok', word: 'Done' },
  rolledBack: { status: 'warn', word: 'Rolled back' },
  failed: { status: 'bad', word: 'Failed' },
  stopped: { status: 'hold', word: 'Stopped' },
  detached: { status: 'idle', word: 'Not monitored' },
}
export const revisionStatus = ({ outcome }: Pick<StackRevision, 'outcome'>): LabeledStatus =>
  outcomes[outcome]

export const viaLabels: Readonly<Record<StackRevision['via'], string>> = {
  desktop: 'desktop',
  browser: 'browser',
  rest: 'API or CLI',
}

/** For example, `1 created, 3 updated`. */
export function formatRevisionCounts({ created, updated, removed, filesUnavailable }: StackRevision): string {
  if (filesUnavailable) return 'files unavailable'
  const counts = [
    [created, 'created'],
    [updated, 'updated'],
    [removed, 'removed'],
  ] as const
  const labels = counts.filter(([count]) => count > 0).map(([count, word]) => `${count} ${word}`)
  return labels.length === 0 ? 'nothing changed' : labels.join(', ')
}

export const liveStatus = ({ live }: StackRevision): LabeledStatus =>
  live === 'all' ? { status: 'ok', word: 'Live' } : { status: 'warn', word: 'Partly live' }

/** Empty unless the revision is a rollback. */
export const describeRollback = ({ rollbackTo, outcome }: StackRevision): string =>
  rollbackTo === undefined ? '' : `${outcome === 'converged' ? 'Rolled back' : 'Rollback'} to ${rollbackTo}`
