// Confirms a plan, applies it, and reports the result.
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

/** Returns the exit code. */
export async function deploy(
  session: Session,
  createPlan: () => Promise<StackPlan>,
  report: Report,
  request: Request = {},
): Promise<number> {
  for (let current = request; ; current = { ...request, requested: undefined }) {
    const plan = await createPlan()
    showPlan(session, plan, report)
    try {
      return await applyPlan(session, plan, report, current)
    } catch (error) {
      if (!(error instanceof AppError && isPlanChanged(error.toData()) && canConfirm(session))) throw error
      session.terminal.err({ text: `${error.message} Review the new plan.`, color: 'yellow' })
    }
  }
}

async function applyPlan(
  session: Session,
  plan: StackPlan,
  report: Report,
  { rollbackTarget, requested }: Request,
): Promise<number> {
  const { client, connectionId, options, terminal } = session
  const { stack } = plan
  const question = rollbackTarget
    ? `Roll back ${stack} to revision ${rollbackTarget.number}?`
    : `Deploy ${stack}?`
  if (!(await confirmPlan(session, plan, question)) || terminal.interrupt.aborted)
    throw new AppError('cancelled', 'The deploy was canceled.', { hint: 'Nothing was changed.' })
  const deadline = session.startDeadline()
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
  for (const { text } of started.log.slice(1))
    if (!plan.findings.some(({ message }) => text.includes(message)))
      terminal.err({ text: `Warning: ${text}`, color: 'yellow' })
  const result = await waitForDeploy(session, started, deadline)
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

async function waitForDeploy(
  { client, options, terminal }: Session,
  started: Operation,
  deadline: AbortSignal,
): Promise<Result> {
  let operation = started
  const printed = new Map<string, string>()
  const printStep = ({ title, state, detail }: OperationStep): void => {
    const text = state === 'done' ? detail || 'Done' : detail
    // Ignore the seconds when looking for repeated lines. Otherwise a countdown would print a line per second.
    const key = text.replaceAll(/\d+ s\b/g, '')
    if (options.quiet || text === '' || printed.get(title) === key) return
    printed.set(title, key)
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
  if (error?.details?.['notStarted']) throw AppError.fromData(error)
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
