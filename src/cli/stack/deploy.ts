// Confirms a plan, builds and applies it, and reports the result.
import type { ActionOf } from '../../shared/actions/index.ts'
import { keepsOldFiles } from '../../shared/compose/planSummary.ts'
import { AppError } from '../../shared/errors.ts'
import { isBeforeTurn, isPlanChanged } from '../../shared/state/deployTurn.ts'
import type { Operation, OperationStep } from '../../shared/state/operation.ts'
import type { StackPlan, StackRevision } from '../../shared/model/swarm/stack.ts'
import { readFailedTasks } from './failedTasks.ts'
import { formatFinding, hasChanges } from './formatPlan.ts'
import { canConfirm, showPlan } from './plan.ts'
import type { Report } from './report.ts'
import type { Session } from './session.ts'
import { getLinks } from '../../shared/state/legacyText.ts'

type Result = NonNullable<Report['deploy']>

interface Request {
  readonly rollbackTarget?: StackRevision
  /** It does not apply to a changed plan, because confirming that plan is a new request. */
  readonly requested?: ActionOf<'stack.deploy'>['requested']
}

/** `planChanged` means that nothing was applied, and that a new plan needs a review. */
type Attempt =
  | { readonly kind: 'ended'; readonly result: Result }
  | { readonly kind: 'planChanged'; readonly message: string; readonly isBuilt: boolean }

/** Returns the exit code. */
export async function deploy(
  session: Session,
  createPlan: (isBuilt: boolean) => Promise<StackPlan>,
  report: Report,
  request: Request = {},
  isBuilt = false,
): Promise<number> {
  const plan = await createPlan(isBuilt)
  showPlan(session, plan, report)
  const attempt = await applyPlan(session, plan, request)
  if (attempt.kind === 'ended') return showResult(session, plan, attempt.result, report)
  session.terminal.err({ text: `${attempt.message} Review the new plan.`, color: 'yellow' })
  return deploy(session, createPlan, report, { ...request, requested: undefined }, isBuilt || attempt.isBuilt)
}

async function applyPlan(
  session: Session,
  plan: StackPlan,
  { rollbackTarget, requested }: Request,
): Promise<Attempt> {
  const { client, connectionId, options, terminal } = session
  const { stack } = plan
  const question = rollbackTarget
    ? `Roll back ${stack} to revision ${rollbackTarget.number}?`
    : `Deploy ${stack}?`
  if (!(await confirmPlan(session, plan, question)) || terminal.interrupt.aborted)
    throw new AppError('cancelled', 'The deploy was canceled.', { hint: 'Nothing was changed.' })
  let isBuilt = false
  try {
    // Do not pass an abort signal. After an aborted call, there is no way to know whether the deploy started.
    const started = await client.actions.run({
      connectionId,
      action: {
        ...(rollbackTarget
          ? { kind: 'stack.restore', revision: rollbackTarget.id }
          : { kind: 'stack.deploy', requested }),
        stack,
        plan: plan.id,
        acceptDataLoss: options.yes,
        acceptOutage: options.yes,
      },
    })
    // The log starts with the status, followed by warnings, such as a revision that could not be shared.
    printNewWarnings(
      session,
      plan,
      started.log.slice(1).map(({ text }) => text),
    )
    isBuilt = plan.builds !== undefined
    if (isBuilt) await waitForBuild(session, started)
    return { kind: 'ended', result: await waitForDeploy(session, plan, started) }
  } catch (error) {
    if (!(error instanceof AppError && isPlanChanged(error.toData()) && canConfirm(session))) throw error
    return { kind: 'planChanged', message: error.message, isBuilt }
  }
}

function printNewWarnings({ terminal }: Session, plan: StackPlan, warnings: readonly string[]): void {
  for (const text of warnings)
    if (!plan.findings.some(({ message }) => text.includes(message)))
      terminal.err({ text: `Warning: ${text}`, color: 'yellow' })
}

async function showResult(
  session: Session,
  plan: StackPlan,
  result: Result,
  report: Report,
): Promise<number> {
  const { options, terminal } = session
  const { stack } = plan
  report.deploy = result
  if (result.state === 'converged' || result.state === 'detached') {
    if (options.quiet) return 0
    terminal.out({ text: `${stack}: ${result.detail}.`, color: 'green' })
    terminal.err(...plan.findings.filter(keepsOldFiles).map(formatFinding))
    return 0
  }
  const outcome =
    result.state === 'timedOut' ? 'timed out' : result.state === 'stopped' ? 'was interrupted' : 'failed'
  terminal.err({ text: `Error: The deploy of ${stack} ${outcome}. ${result.detail}`, color: 'red' })
  // A deploy that was still waiting for its turn has changed nothing, and any failed tasks are not its own.
  if (isBeforeTurn(result)) return 1
  if (outcome !== 'failed')
    terminal.err(
      'Docker will continue to roll out the changes it has already accepted. Check progress with swarmdeck status.',
    )
  if (result.state === 'rolledBack')
    terminal.err('The failed services were rolled back. Other changes remain applied.')
  if (terminal.interrupt.aborted) return 1
  report.failedTasks = await readFailedTasks(session, plan, result)
  for (const { task, error, healthCheck, log } of report.failedTasks) {
    terminal.err(`Task ${task}: ${error ?? 'failed'}`, ...log.map((line) => `  | ${line}`))
    if (healthCheck !== undefined) terminal.err(`  Last health check, ${healthCheck}`)
  }
  return 1
}

async function confirmPlan(session: Session, plan: StackPlan, question: string): Promise<boolean> {
  const { options, terminal } = session
  if (options.yes) return true
  if (plan.dataRisks?.length)
    throw new AppError('data.atRisk', 'This deploy would put data at risk, so nothing was changed.', {
      hint: 'Change the files, or pass --yes to deploy anyway and accept the risk.',
    })
  if (plan.outageRisks?.length)
    throw new AppError('stack.blocked', 'This deploy would cause an outage, so nothing was changed.', {
      hint: plan.findings.some(({ canKeepImage }) => canKeepImage)
        ? 'Pass --resolve-image changed to keep the running images, or --yes to deploy anyway.'
        : 'Fix the problem, or pass --yes to deploy anyway.',
    })
  if (!canConfirm(session) || !hasChanges(plan)) return true
  return (await terminal.confirm?.(question)) === true
}

/** Prints the build's output. `--timeout` does not apply, because a build has its own limit. */
async function waitForBuild({ client, options, terminal }: Session, started: Operation): Promise<void> {
  const stop = (): void => void client.actions.detach({ operationId: started.id }).catch(() => {})
  if (terminal.interrupt.aborted) stop()
  terminal.interrupt.addEventListener('abort', stop, { once: true })
  let [operation, last] = [started, started.log.at(-1)]
  for await (const { operations } of client.actions.watch(undefined)) {
    operation = operations.find(({ id }) => id === started.id) ?? operation
    const { log, steps, state } = operation
    // The log holds only the newest lines, and can already have those of the next steps.
    const lines = log.slice(log.findLastIndex(({ at, text }) => at === last?.at && text === last.text) + 1)
    const next = steps.find(({ facts }) => !facts?.isBuild)
    const end = lines.findIndex(({ text }) => text.startsWith(`${next?.title}:`))
    if (!options.quiet) terminal.err(...lines.slice(0, end < 0 ? undefined : end).map(({ text }) => text))
    last = log.at(-1)
    if (state !== 'running' || (next !== undefined && next.state !== 'waiting')) break
  }
  terminal.interrupt.removeEventListener('abort', stop)
  if (operation.state === 'stopped' && isBeforeTurn(operation))
    throw new AppError('cancelled', 'The build was stopped.')
}

async function waitForDeploy(session: Session, plan: StackPlan, started: Operation): Promise<Result> {
  const { client, options, terminal } = session
  const deadline = session.startDeadline()
  let operation = started
  const printed = new Map<string, string>()
  const printStep = ({ title, state, detail, facts }: OperationStep, index: number): void => {
    const text = state === 'done' ? detail || 'Done' : detail
    // Ignore the seconds when looking for repeated lines. Otherwise a countdown would print a line per second.
    const key = text.replaceAll(/\d+ s\b/g, '')
    if (text === '' || printed.get(title) === key) return
    // The build has printed its output. The steps between it and the deploy matter only if they have to wait.
    const isRoutine =
      index <= operation.steps.findIndex((each) => each.facts?.isReplan) && !printed.has(title)
    printed.set(title, key)
    if (plan.builds !== undefined && isRoutine && state !== 'running')
      printNewWarnings(session, plan, facts?.warnings ?? [])
    else if (!options.quiet)
      terminal.err({ text: `${title}: ${text}`, color: state === 'failed' ? 'red' : undefined })
  }
  const watchUntil = async (isDone: () => boolean, callOptions: { signal?: AbortSignal }): Promise<void> => {
    for await (const { operations } of client.actions.watch(undefined, callOptions)) {
      operation = operations.find(({ id }) => id === started.id) ?? operation
      operation.steps.forEach(printStep)
      if (operation.state !== 'running' || isDone()) return
    }
  }
  const canDetach = () =>
    options.detach &&
    operation.steps.length > 0 &&
    operation.steps.every(({ state, accepted }) => state === 'done' || accepted === true)

  await watchUntil(canDetach, { signal: deadline }).catch((error: unknown) => {
    if (!deadline.aborted) throw error
  })
  const wasAccepted = canDetach()
  const lastProgress = operation.detail
  if (operation.state === 'running') {
    // Wait for the Docker requests that were already sent, so that the result lists every applied change.
    // Each request has a timeout, so this cannot hang.
    await client.actions.detach({ operationId: started.id })
    await watchUntil(() => false, {})
  }
  const { state, steps, error } = operation
  if (error !== null && isBeforeTurn(operation)) throw AppError.fromData(error)
  const links = getLinks(operation)
  if (links !== undefined && !options.quiet) terminal.err(links)
  const detail = error === null ? operation.detail : `${error.message} ${error.hint}`
  if (state !== 'stopped') return { state, steps, detail }
  if (wasAccepted && canDetach())
    return { state: 'detached', steps, detail: 'Docker accepted the changes and will continue to apply them' }
  if (deadline.aborted && !terminal.interrupt.aborted)
    return { state: 'timedOut', steps, detail: `${lastProgress}. ${detail}` }
  return { state, steps, detail }
}
