// Confirms a plan, builds and applies it, and reports the result.
import type { ActionOf } from '#shared/actions/index.ts'
import { formatList } from '#core/actions/previewText.ts'
import { keepsOldFiles } from '#shared/compose/planSummary.ts'
import { AppError } from '#shared/errors.ts'
import { isBeforeTurn, isPlanChanged } from '#shared/state/deployTurn.ts'
import { MAX_LISTED_ADDRESSES, type Operation } from '#shared/state/operation.ts'
import type { StackPlan, StackRevision } from '#shared/model/swarm/stack.ts'
import { readFailedTasks } from './failedTasks.ts'
import { formatErrorAdvice } from './formatAdvice.ts'
import { formatFinding, hasChanges } from './formatPlan.ts'
import { toProjectNames } from './formatProjectPlan.ts'
import { canConfirm, showPlan } from './plan.ts'
import { createProgressPrinter } from './progressPrinter.ts'
import { recover } from './recover.ts'
import type { Report } from './report.ts'
import type { Session } from './session.ts'
import { withStatus } from './withStatus.ts'

type Result = NonNullable<Report['deploy']>

interface Request {
  readonly rollbackTarget?: StackRevision
  readonly replaces?: ActionOf<'stack.restore'>['replaces']
  /** Unused if the plan changes, because confirming the new plan counts as a new request. */
  readonly requested?: ActionOf<'stack.deploy'>['requested']
}

/** `planChanged` means that nothing was applied, and that a new plan needs a review. */
type Attempt =
  | { readonly kind: 'ended'; readonly result: Result; readonly operation: Operation }
  | { readonly kind: 'planChanged'; readonly message: string; readonly isBuilt: boolean }

/** Returns the exit code, which a successful rollback of a failed deploy does not change. */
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
  if (attempt.kind === 'ended') {
    const code = await showResult(session, plan, attempt, report, request)
    if (code !== 0 && attempt.result.revision && !request.replaces) await recover(session, report, deploy)
    return code
  }
  session.terminal.err({ text: `${attempt.message} Review the new plan.`, color: 'yellow' })
  return deploy(session, createPlan, report, { ...request, requested: undefined }, isBuilt || attempt.isBuilt)
}

async function applyPlan(
  session: Session,
  plan: StackPlan,
  { rollbackTarget, replaces, requested }: Request,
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
          ? { kind: 'stack.restore', revision: rollbackTarget.id, replaces }
          : { kind: 'stack.deploy', requested }),
        stack,
        plan: plan.id,
        acceptDataLoss: options.yes,
        acceptOutage: options.yes,
      },
    })
    isBuilt = plan.builds !== undefined
    const printer = createProgressPrinter(session, plan, started)
    const ending = waitForDeploy(session, plan, started, printer.update)
    const result = await withStatus(session, printer.describe, ending)
    return { kind: 'ended', result, operation: printer.getOperation() }
  } catch (error) {
    if (!(error instanceof AppError && isPlanChanged(error.toData()) && canConfirm(session))) throw error
    return { kind: 'planChanged', message: error.message, isBuilt }
  }
}

async function showResult(
  session: Session,
  plan: StackPlan,
  { result, operation: { links, addresses, unverified } }: Attempt & { kind: 'ended' },
  report: Report,
  { replaces }: Request,
): Promise<number> {
  const { client, connectionId, options, terminal } = session
  const { stack } = plan
  const isProject = options.verb === 'up' || options.isBrief
  report.deploy = result
  if (result.state === 'converged' || result.state === 'detached') {
    if (options.quiet) return 0
    if (isProject && result.state === 'converged') {
      const target = { connectionId, stack, revision: result.revision ?? '' }
      const live = await client.stacks.revision(target).catch(() => null)
      const subject = live ? `Revision ${live.revision.number}` : stack
      const urls = addresses && formatList(addresses, MAX_LISTED_ADDRESSES)
      const text = unverified
        ? `${subject} is running. ${unverified}.${urls ? `\nAddress: ${urls}` : ''}`
        : `${subject} is live${urls ? ` at ${urls}` : ''}`
      terminal.out('', { text: toProjectNames(text, plan), color: unverified ? 'yellow' : 'green' })
      return 0
    }
    if (links !== undefined) terminal.err(links)
    terminal.out({ text: `${stack}: ${result.detail}.`, color: 'green' })
    terminal.err(...plan.findings.filter(keepsOldFiles).map(formatFinding))
    return 0
  }
  const outcome =
    result.state === 'timedOut' ? 'timed out' : result.state === 'stopped' ? 'was interrupted' : 'failed'
  const detail = isProject ? toProjectNames(result.detail, plan) : result.detail
  terminal.err({
    text: `Error: The ${replaces ? 'rollback' : 'deploy'} of ${stack} ${outcome}. ${detail}`,
    color: 'red',
  })
  // A deploy that was still waiting for its turn has changed nothing, and any failed tasks are not its own.
  if (isBeforeTurn(result)) return 1
  if (outcome !== 'failed')
    terminal.err(
      'Docker will continue to roll out the changes it has already accepted. Check progress with swarmdeck status.',
    )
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
      hint: 'Fix the problem, or pass --yes to deploy anyway.',
    })
  if (!canConfirm(session) || !hasChanges(plan)) return true
  return (await terminal.confirm?.(question)) === true
}

async function waitForDeploy(
  session: Session,
  plan: StackPlan,
  started: Operation,
  onUpdate: (operation: Operation) => void,
): Promise<Result> {
  const { client, options, terminal } = session
  let operation = started
  const watchUntil = async (isDone: () => boolean, callOptions: { signal?: AbortSignal }): Promise<void> => {
    for await (const { operations } of client.actions.watch(undefined, callOptions)) {
      operation = operations.find(({ id }) => id === started.id) ?? operation
      onUpdate(operation)
      if (operation.state !== 'running' || isDone()) return
    }
  }
  const canDetach = () =>
    options.detach &&
    operation.steps.length > 0 &&
    operation.steps.every(({ state, accepted }) => state === 'done' || accepted === true)

  // `--timeout` does not apply to a build, which has its own limit.
  const isBuilding = () =>
    plan.builds !== undefined &&
    (operation.steps.find(({ facts }) => !facts?.isBuild)?.state ?? 'waiting') === 'waiting'
  if (isBuilding())
    await watchUntil(() => !isBuilding(), { signal: terminal.interrupt }).catch((error: unknown) => {
      if (!terminal.interrupt.aborted) throw error
    })
  const isBuildStopped = isBuilding() && terminal.interrupt.aborted
  const deadline = session.startDeadline()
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
  const { state, steps, error, downServices, version: revision } = operation
  if (error !== null && isBeforeTurn(operation)) throw AppError.fromData(error)
  if (isBuildStopped && isBeforeTurn(operation)) throw new AppError('cancelled', 'The build was stopped.')
  const detail = error === null ? operation.detail : `${error.message} ${formatErrorAdvice(error)}`
  if (state !== 'stopped') return { state, steps, detail, downServices, revision }
  if (wasAccepted && canDetach())
    return { state: 'detached', steps, detail: 'Docker accepted the changes and will continue to apply them' }
  if (deadline.aborted && !terminal.interrupt.aborted)
    return { state: 'timedOut', steps, detail: `${lastProgress}. ${detail}`, revision }
  return { state, steps, detail, revision }
}
