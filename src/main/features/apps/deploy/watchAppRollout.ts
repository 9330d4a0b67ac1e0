// Waits for a new app version to start. If it fails, diagnoses the cause from the app's listening ports and
// last log lines.
import type { AppRecord } from '#shared/apps/appStateLabels.ts'
import { AppError } from '#shared/errors.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { watchServiceUpdate } from '#core/actions/watchServiceUpdate.ts'
import type { ProgressPoller } from '#core/actions/progressPoller.ts'
import { watch, type StepProgress } from '#core/actions/steps.ts'
import { isPath } from '../../images/index.ts'
import { diagnosePort, watchPort, type PortProblem } from './watchPort.ts'

export interface NewVersion {
  readonly service: { readonly id: string; readonly name: string }
  readonly image: string
  readonly check: Pick<AppRecord, 'port' | 'healthCheck'>
  /**
   * True if the service was just created. False for an update of an existing service. If an update fails, the
   * watcher waits until Docker has rolled it back.
   */
  readonly isNew: boolean
}

/** `finding` is set if the app does not listen on the expected port. */
export type StartResult =
  | { readonly state: 'runs'; readonly finding: PortProblem | null }
  | { readonly state: 'failed'; readonly finding: PortProblem | null; readonly error: AppError }
  | { readonly state: 'superseded'; readonly detail: string }
  | { readonly state: 'stopped' }

export async function* watchAppRollout(
  { service, image, check, isNew }: NewVersion,
  stepTools: StepTools,
  tools: Pick<ActionTools, 'nodeHost'>,
  stopSignal: AbortSignal,
): AsyncGenerator<StepProgress, StartResult> {
  // An empty health check setting means that the app serves no requests, so there is no port to watch.
  const port = check.healthCheck === '' ? null : check.port
  const ports = watchPort({ id: service.id, image, port }, stepTools, tools)
  const follower = watchServiceUpdate(service.id, false, { withEvidence: true })
  const poll: ProgressPoller['poll'] = async (...args) => {
    const status = await follower.poll(...args)
    const { done, total } = status.progress ?? { done: 0, total: 0 }
    if (status.state !== 'running' || done === total || !ports.failsCheck) return status
    const finding = port === null ? null : diagnosePort(ports.listeners, port)
    return { ...status, detail: `${status.detail}. ${finding?.text ?? describePendingCheck(check)}` }
  }
  try {
    const watchSignal = isNew ? AbortSignal.any([stopSignal, ports.wrongPortSignal]) : stopSignal
    const outcome = yield* watch(stepTools, watchSignal, { ...follower, poll })
    if (stopSignal.aborted) return { state: 'stopped' }
    if (outcome?.state === 'superseded') return { state: 'superseded', detail: outcome.detail }
    if (outcome?.state === 'converged') await ports.settled(stopSignal)
    const finding = port === null ? null : diagnosePort(ports.listeners, port)
    if (outcome?.state === 'converged') return { state: 'runs', finding }
    if (finding !== null) {
      const error = new AppError('engine.failed', `${finding.text}.`, { hint: portHint(finding) })
      return { state: 'failed', finding, error }
    }
    const reason = outcome?.detail ?? 'failed to start'
    const lastLines = outcome?.evidence?.replaceAll(`${service.name} | `, '').split('\n') ?? []
    const output = lastLines.length === 0 ? '' : `Last output: ${lastLines.join(' ⏎ ').slice(-600)}`
    const error = outcome?.failsHealthCheck
      ? new AppError(
          'engine.failed',
          `${service.name} is failing its health check: ${describeFailedCheck(check)}.`,
          {
            hint: `Fix the app, or change the health check in its settings. ${output}`.trimEnd(),
          },
        )
      : new AppError('engine.failed', `${service.name}: ${reason}.`, output === '' ? {} : { hint: output })
    return { state: 'failed', finding, error }
  } finally {
    ports.stop()
  }
}

/**
 * Describes the health check that failed. If none is configured for the app, the check must come from the
 * image.
 */
function describeFailedCheck({ healthCheck, port }: NewVersion['check']): string {
  if (healthCheck === undefined) return 'the check built into its image'
  return isPath(healthCheck)
    ? `GET ${healthCheck} on port ${port} has not succeeded`
    : `“${healthCheck}” has failed`
}

function describePendingCheck(check: NewVersion['check']): string {
  const { healthCheck = 'port' } = check
  if (healthCheck === 'port') return 'The health check has not passed yet'
  return `${describeFailedCheck(check)} ${isPath(healthCheck) ? 'yet' : 'so far'}`
}

const portHint = ({ actualPort }: PortProblem): string =>
  actualPort === null
    ? 'Set the port that the app listens on. If the app does not serve requests, leave the health check empty.'
    : `Set the app’s port to ${actualPort}.`
