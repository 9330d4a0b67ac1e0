// Status icons and labels for operations, and the rules for which operations the tray shows.
import { wasInterrupted, type Operation, type OperationState } from '#shared/state/operation.ts'
import type { LabeledStatus } from '#ui/status/status.ts'

export const operationStatuses: Readonly<Record<OperationState, LabeledStatus>> = {
  running: { status: 'busy', word: 'Running' },
  converged: { status: 'ok', word: 'Done' },
  rolledBack: { status: 'warn', word: 'Rolled back' },
  paused: { status: 'hold', word: 'Paused' },
  failed: { status: 'bad', word: 'Failed' },
  superseded: { status: 'idle', word: 'Superseded' },
  detached: { status: 'idle', word: 'Not monitored' },
  stopped: { status: 'hold', word: 'Stopped' },
}

const hasStaleFile = ({ advice = [] }: Pick<Operation, 'advice'>): boolean =>
  advice.some(({ isFileStale }) => isFileStale)

export const operationStatus = ({
  state,
  error = null,
  advice,
}: Pick<Operation, 'state'> & Partial<Pick<Operation, 'error' | 'advice'>>): LabeledStatus => {
  if (wasInterrupted({ error })) return { status: 'hold', word: 'Interrupted' }
  if (hasStaleFile({ advice })) return { status: 'warn', word: 'Done (stack file not updated)' }
  return operationStatuses[state]
}

/** How long a finished operation stays in the collapsed tray. */
const RESULT_VISIBLE_MS = 12_000
/** The most recently finished operation stays visible longer if it has an Undo button, a URL or a warning. */
const ACTIONABLE_VISIBLE_MS = 120_000

export const getDeployedUrl = (operation: Pick<Operation, 'state' | 'log' | 'links'>): string | null =>
  operation.state === 'converged' ? (/https?:\/\/[^\s,]+/.exec(operation.links ?? '')?.[0] ?? null) : null

/** Whether the tray points to the operation until the user clears it. */
export const needsAttention = (operation: Pick<Operation, 'state' | 'error' | 'supersededBy'>): boolean =>
  operation.supersededBy === undefined &&
  (['failed', 'paused', 'rolledBack'].includes(operation.state) || wasInterrupted(operation))

/**
 * Sorts running operations first, and the oldest of them first, so that a new operation does not shift the
 * others. Results follow, newest first.
 */
export const byRelevance = (a: Operation, b: Operation): number =>
  Number(b.state === 'running') - Number(a.state === 'running') ||
  (b.endedAt ?? '').localeCompare(a.endedAt ?? '') ||
  a.startedAt.localeCompare(b.startedAt)

/** Returns the operations that are running or have just finished, and the latest result if it needs attention. */
export function selectTrayOperations(operations: readonly Operation[], now: number): readonly Operation[] {
  const latest = operations.reduce<string>(
    (last, { endedAt }) => ((endedAt ?? '') > last ? (endedAt ?? '') : last),
    '',
  )
  const getVisibleMs = (operation: Operation): number => {
    if (operation.endedAt !== latest) return RESULT_VISIBLE_MS
    if (needsAttention(operation)) return Infinity
    return operation.undo !== null || getDeployedUrl(operation) !== null || hasStaleFile(operation)
      ? ACTIONABLE_VISIBLE_MS
      : RESULT_VISIBLE_MS
  }
  return operations
    .filter(
      (operation) =>
        operation.state === 'running' ||
        (operation.supersededBy === undefined &&
          operation.endedAt !== null &&
          now - Date.parse(operation.endedAt) < getVisibleMs(operation)),
    )
    .sort(byRelevance)
}

/**
 * Returns text such as `step 2 of 5` for a running multi-step operation. Returns null if the operation already
 * shows a progress bar.
 */
export function formatCurrentStep({ state, steps, progress }: Operation): string | null {
  const stepIndex = steps.findIndex((step) => step.state === 'running')
  const hasTaskCount = progress !== null && progress.total > 0
  return state !== 'running' || stepIndex < 0 || steps.length < 2 || hasTaskCount
    ? null
    : `step ${stepIndex + 1} of ${steps.length}`
}

export const getElapsedSeconds = (operation: Operation, now: number): number =>
  Math.max(
    0,
    ((operation.endedAt === null ? now : Date.parse(operation.endedAt)) - Date.parse(operation.startedAt)) /
      1000,
  )
