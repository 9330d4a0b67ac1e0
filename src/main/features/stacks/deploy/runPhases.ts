// Runs the phases of a deploy in order. The first failure skips the remaining phases.
import { AppError } from '#shared/errors.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { StepStatus, StepTools } from '#core/actions/acceptedAction.ts'
import { runSiteGuard, type SiteVerdict } from '#core/actions/siteCheckAfterDeploy.ts'
import { runSteps, type Step, type StepsSummary } from '#core/actions/steps.ts'

const CLEANUP_TIMEOUT_MS = 20_000

/** Yields progress messages, and returns null if it has nothing to report. */
export type Check = (
  signal: AbortSignal,
) => AsyncGenerator<string, (Omit<SiteVerdict, 'state'> & Pick<StepStatus, 'state'>) | null>

export interface StepsPhase {
  /** They run in parallel, once Docker has accepted each step of the previous phase. */
  readonly steps: readonly Step[]
  /** Reads the state before the steps, and returns a check to run after them. It must follow a check. */
  readonly guard?: (signal: AbortSignal) => Promise<Check | undefined> | undefined
  /** Returns the steps that undo this phase after any failure or a stop. */
  readonly afterFailure?: () => readonly Step[]
  /** Adds what this phase left behind to the result of a failed deploy. */
  readonly explainFailure?: (failure: StepStatus) => Partial<StepStatus> | Promise<Partial<StepStatus>>
}

/** Waits until all earlier steps have finished. It is listed as a step only if it has a title. */
interface CheckPhase {
  readonly check: Check | undefined
  readonly title?: string
}

/** Runs while the deploy still holds the stack's lock. It returns lines for the log, and cannot fail the deploy. */
interface CleanupPhase {
  readonly unused: string
  readonly remove: (signal: AbortSignal) => Promise<readonly string[]>
}

export type Phase = StepsPhase | CheckPhase | CleanupPhase

const hasSteps = (phase: Phase): phase is StepsPhase => 'steps' in phase

/** Yields the progress, and returns the result. If a step throws, so does this function. */
export async function* runPhases(
  phases: readonly Phase[],
  summary: StepsSummary,
  tools: StepTools,
  stop: AbortSignal,
): AsyncGenerator<StepStatus, StepStatus> {
  const remaining = [...phases]
  const unverified = new Set<string>()
  let last: StepStatus = { state: 'converged', progress: null, detail: '', log: [], steps: [] }
  let error: AppError | undefined

  const listUndoSteps = () => phases.filter(hasSteps).flatMap(({ afterFailure }) => afterFailure?.() ?? [])
  /** A waiting step keeps the stack's lock, and keeps `--detach` from returning. */
  const withLater = (status: StepStatus, undoSteps: readonly Step[] = []): StepStatus => {
    const state = status.state === 'running' && error === undefined ? 'waiting' : 'skipped'
    const later = [...remaining.filter(hasSteps).flatMap(({ steps }) => steps), ...undoSteps]
    const listed = later.map(({ title, facts }) => ({ title, facts, state, detail: '' }) as const)
    return { ...status, steps: [...status.steps, ...listed] }
  }

  async function* follow(steps: readonly Step[], isUndo = false) {
    const earlier = last
    for await (const status of runSteps(steps, summary, tools, stop)) {
      last = { ...earlier, ...status, steps: [...earlier.steps, ...status.steps] }
      const hasFailed = !isUndo && status.steps.some(({ state }) => state === 'failed')
      if (status.state === 'running') yield withLater(last, hasFailed ? listUndoSteps() : [])
    }
  }

  async function* check(guard: Check, title: string | undefined) {
    const withStep = (step: Omit<StepStatus['steps'][number], 'title'>) =>
      title === undefined ? last.steps : [...last.steps, { title, ...step }]
    const steps = withStep({ state: 'running', detail: '', accepted: true })
    const toUpdate = (detail: string) =>
      withLater({ ...last, state: 'running', detail, log: [detail], steps })
    const verdict = yield* runSiteGuard(guard, toUpdate, stop)
    const { state = 'converged', detail = '', isUnverified = false } = verdict ?? {}
    if (isUnverified) unverified.add(detail)
    const isVerified = verdict?.state === 'converged' && !isUnverified
    last = {
      ...last,
      ...(verdict &&
        (state === 'converged' ? { log: [detail, ...last.log] } : { ...verdict, log: [detail] })),
      steps: withStep({ state: isVerified ? 'done' : state === 'failed' ? 'failed' : 'skipped', detail }),
    }
  }

  try {
    for (let phase; last.state === 'converged' && (phase = remaining.shift());) {
      if (hasSteps(phase)) {
        const end = remaining.findIndex((each) => !hasSteps(each))
        const steps = inOrder([phase, ...remaining.splice(0, end < 0 ? Infinity : end).filter(hasSteps)])
        if (steps.length === 0 && phase !== phases[0]) continue
        remaining.unshift({ check: await phase.guard?.(stop) })
        yield* follow(steps)
      } else if ('remove' in phase) {
        const { unused } = phase
        const log = await phase
          .remove(withTimeout(stop, CLEANUP_TIMEOUT_MS))
          .catch((cause: unknown) => [`Unused ${unused} were not removed: ${errorMessage(cause)}`])
        last = { ...last, log: [...log, ...last.log] }
      } else if (phase.check) yield* check(phase.check, phase.title)
    }
  } catch (thrown) {
    if (!(thrown instanceof AppError)) throw thrown
    error = thrown
    last = { ...last, state: 'failed', detail: thrown.message.replace(/\.$/, ''), log: [] }
  }
  if (last.state === 'converged') {
    const notes = [...unverified].join('. ')
    return notes === '' ? last : { ...last, detail: `${last.detail}. ${notes}`, unverified: notes }
  }

  const failure = (last = withLater(last))
  remaining.length = 0
  try {
    const undoSteps = listUndoSteps().map((step) => ({ ...step, always: true }))
    if (undoSteps.length > 0) yield* follow(undoSteps, true)
  } catch {
    // The step shows its error, and `explainFailure` says what stayed.
  }
  last = { ...failure, steps: last.steps }
  for (const phase of phases.filter(hasSteps)) last = { ...last, ...(await phase.explainFailure?.(last)) }
  if (error === undefined) return last
  yield { ...last, state: 'running' }
  const message = `${last.detail}.`
  throw last.detail === failure.detail ? error : AppError.fromData({ ...error.toData(), message })
}

/** Makes each step need all steps of the previous phase. */
function inOrder(phases: readonly StepsPhase[]): Step[] {
  let previousIds: readonly string[] = []
  return phases.flatMap((phase, phaseIndex) => {
    const steps = phase.steps.map((step, index) => ({
      ...step,
      id: step.id ?? `${phaseIndex}.${index}`,
      needs: [...previousIds, ...(step.needs ?? [])],
    }))
    if (steps.length > 0) previousIds = steps.map(({ id }) => id)
    return steps
  })
}
