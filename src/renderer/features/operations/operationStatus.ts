// Status icons and labels for operations, and the rules for which operations the tray shows.
import type { Operation, OperationState } from '../../../shared/model/operation.ts'
import type { StatusAndWord } from '../../ui/status.ts'
import { wasCutOff } from './again.ts'

const words: Readonly<Record<OperationState, StatusAndWord>> = {
  running: { status: 'busy', word: 'Running' },
  converged: { status: 'ok', word: 'Done' },
  rolledBack: { status: 'warn', word: 'Rolled back' },
  paused: { status: 'hold', word: 'Paused' },
  failed: { status: 'bad', word: 'Failed' },
  superseded: { status: 'idle', word: 'Superseded' },
  detached: { status: 'idle', word: 'Not followed' },
  stopped: { status: 'hold', word: 'Stopped' },
}

export const operationStatus = ({
  state,
  error = null,
  action,
}: Pick<Operation, 'state'> & Partial<Pick<Operation, 'error' | 'action'>>): StatusAndWord => {
  if (wasCutOff({ error })) return { status: 'hold', word: 'Interrupted' }
  // A backup only creates a file, so nothing in the cluster converges.
  if (state === 'converged' && action?.kind === 'swarm.backup') return { status: 'ok', word: 'Done' }
  return words[state]
}

/** How long a successful operation stays in the strip. */
const afterglowMs = 12_000
/** The latest operation stays longer if it offers Undo or a URL. */
const offerMs = 120_000

/** Parses the last log line of a deploy, such as `Open http://10.0.0.2:8080 (node2)`. */
export const resultOf = ({ state, log }: Pick<Operation, 'state' | 'log'>): string | null =>
  state === 'converged' ? (/^Open (https?:\/\/\S+)/.exec(log.at(-1)?.text ?? '')?.[1] ?? null) : null

/** These operations stay in the strip until they are cleared. */
export const needsLook = (operation: Pick<Operation, 'state' | 'error'>): boolean =>
  ['failed', 'paused', 'rolledBack'].includes(operation.state) || wasCutOff(operation)

/** Operations that are running, just finished or need attention. Oldest first, so that items do not jump. */
export function inStrip(operations: readonly Operation[], now: number): readonly Operation[] {
  const latest = operations.reduce<string>(
    (last, { endedAt }) => ((endedAt ?? '') > last ? (endedAt ?? '') : last),
    '',
  )
  const shownFor = (operation: Operation): number =>
    operation.endedAt === latest && (operation.undo !== null || resultOf(operation) !== null)
      ? offerMs
      : afterglowMs
  return operations
    .filter(
      (operation) =>
        operation.state === 'running' ||
        needsLook(operation) ||
        (operation.endedAt !== null && now - Date.parse(operation.endedAt) < shownFor(operation)),
    )
    .sort((a, b) => (a.startedAt < b.startedAt ? -1 : 1))
}

/** As in `step 2 of 5`. Null if there is only one step, or if a task count is shown instead. */
export function presentStep({ state, steps, progress }: Operation): string | null {
  const at = steps.findIndex((step) => step.state === 'running')
  const isCounted = progress !== null && progress.total > 0
  return state !== 'running' || at < 0 || steps.length < 2 || isCounted
    ? null
    : `step ${at + 1} of ${steps.length}`
}

export const secondsOf = (operation: Operation, now: number): number =>
  Math.max(
    0,
    ((operation.endedAt === null ? now : Date.parse(operation.endedAt)) - Date.parse(operation.startedAt)) /
      1000,
  )
