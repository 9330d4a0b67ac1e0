// Restarts a service by replacing every task without changing any settings. Restarting a job runs it once.
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import {
  hasJobLabel,
  isRunOnce,
  RUN_ONCE_LABEL,
  runsToCompletion,
  type Service,
} from '#shared/model/swarm/service.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { formatRoughDuration } from '#shared/text/times.ts'
import type { AcceptedAction } from '#core/actions/acceptedAction.ts'
import { consequence, pluralize } from '#core/actions/previewText.ts'
import { JOB_TIMEOUT_MS } from '#core/jobs/timeouts.ts'
import type { Engine } from '#core/docker/engine.ts'
import { type RawService, type RawSpec, readService } from '#core/state/read/rawService.ts'
import { normalizeService } from '#core/state/records/serviceRecord.ts'
import { updateServiceSpec } from './updateServiceSpec.ts'
import { defineAction, type PreviewBody } from '#core/actions/defineAction.ts'
import { previewServiceAction, type ServiceContext } from './servicePreviewContext.ts'
import { describeRollingUpdate } from './describeRollingUpdate.ts'
import { summarizeSpec } from './specSummary.ts'
import { toSpecChange } from './proposals.ts'

export type RestartAction = ActionOf<'service.restart'>

/** @param isUnattended if true, refuses a service with 0 replicas that is not labeled as a job */
export async function restartService(
  engine: Engine,
  action: RestartAction,
  signal: AbortSignal,
  isUnattended = false,
): Promise<AcceptedAction> {
  const apply = (raw: RawService): RawSpec => {
    if (isUnattended) assertHasTasksToRun(normalizeService(raw))
    return specForRestart(raw)
  }
  const { before, warnings } = await updateServiceSpec(
    engine,
    action.service,
    { apply, mayRunJob: true },
    signal,
  )
  const service = normalizeService(before)
  const { name } = service
  return {
    target: { kind: 'service', id: before.ID, name },
    follow: runsToCompletion(service)
      ? { kind: 'jobEnds', serviceId: before.ID }
      : {
          kind: 'serviceConverges',
          serviceId: before.ID,
          rollback: false,
          replacedVersion: before.Version.Index,
        },
    warnings,
    undo: null,
    action: { ...action, service: name },
    ...(isRunOnce(service) && { commands: [runOnceCommand(service)] }),
  }
}

/** Increments TaskTemplate.ForceUpdate, as `docker service update --force` does. */
export function specForRestart(raw: RawService): RawSpec {
  const { TaskTemplate: template, Mode: mode, UpdateConfig: update } = raw.Spec
  const spec = { ...raw.Spec, TaskTemplate: { ...template, ForceUpdate: (template.ForceUpdate ?? 0) + 1 } }
  const service = normalizeService(raw)
  if (!isRunOnce(service)) return spec
  // Scale the service up to run the job. It is not scaled back to 0 afterward, because that would delete its
  // tasks and their logs.
  const replicas = countRunTasks(service)
  return {
    ...spec,
    Labels: { ...service.labels, [RUN_ONCE_LABEL]: 'true' },
    Mode: replicas === null ? mode : { ...mode, Replicated: { Replicas: replicas } },
    // Docker treats a task that exits soon after it starts as a failed update. That is normal for a job, so
    // these settings stop Docker from pausing or rolling back the update.
    UpdateConfig: { ...update, Parallelism: 0, FailureAction: 'continue' },
  }
}

/** Returns the number of tasks to start when the service runs as a job, or null for a global service. */
function countRunTasks({ mode, labels }: Service): number | null {
  if (mode.kind !== 'replicated') return null
  const label = labels['swarm.cronjob.replicas'] ?? ''
  return Math.max(1, /^\d+$/.test(label) ? Number(label) : mode.replicas)
}

function runOnceCommand(service: Service): string {
  const count = countRunTasks(service)
  return shellLine([
    'docker',
    'service',
    'update',
    '--force',
    ...(count === null ? [] : [`--replicas=${count}`]),
    `--label-add=${RUN_ONCE_LABEL}=true`,
    '--update-parallelism=0',
    '--update-failure-action=continue',
    service.name,
  ])
}

function assertHasTasksToRun(service: Service): void {
  const { name, mode } = service
  const count =
    mode.kind === 'replicated' ? mode.replicas : mode.kind === 'replicated-job' ? mode.total : null
  if (count !== 0) return
  if (isRunOnce(service)) {
    if (hasJobLabel(service)) return
    // Without a job label, this may be a long-running service that someone scaled to 0 on purpose.
    throw new AppError(
      'operation.failed',
      `The rule did not start ${name}, which may have been stopped on purpose: it has 0 replicas and is not labeled as a job.`,
      {
        hint: `If the service is a job, add the service label ${RUN_ONCE_LABEL}=true. Otherwise scale it up or turn the rule off.`,
      },
    )
  }
  throw new AppError('operation.failed', `${name} has 0 replicas, so there are no tasks to restart.`, {
    hint:
      mode.kind === 'replicated'
        ? `Scale the service up or turn the rule off. To run it as a job, set its restart condition to none and add the service label ${RUN_ONCE_LABEL}=true.`
        : 'Scale the service to at least 1 replica, or turn the rule off.',
  })
}

function runOncePreview({ service }: ServiceContext): PreviewBody {
  const { name, running, labels } = service
  const count = countRunTasks(service)
  const tasks = count === null ? 'One task will run on each node' : `${pluralize(count, 'task')} will run`
  return {
    title: `Run ${name}?`,
    intro: 'Docker never restarts this service’s tasks, so Swarmdeck treats the service as a job.',
    consequences: [
      consequence(
        'busy',
        `${tasks} to completion.`,
        `Swarmdeck will wait up to ${formatRoughDuration(JOB_TIMEOUT_MS)} for the exit code and the last lines of output.`,
      ),
      ...(hasJobLabel(service)
        ? []
        : [
            consequence(
              'warn',
              `If ${name} is a long-running service, scale it up instead.`,
              `An automation rule runs this service only if the service has the label ${RUN_ONCE_LABEL}=true.`,
            ),
          ]),
      ...(running > 0 ? [consequence('warn', 'The current run will be stopped first.')] : []),
      ...(labels[RUN_ONCE_LABEL] === 'true'
        ? []
        : [
            consequence(
              'idle',
              'Some of the service’s settings will change until the next deploy.',
              `The service will get the label ${RUN_ONCE_LABEL}${count === null ? '' : ` and stay scaled to ${pluralize(count, 'replica')}`}. Updates will replace all tasks at once and will not pause on failure.`,
            ),
          ]),
    ],
    commands: [runOnceCommand(service)],
    confirm: `Run ${name}`,
  }
}

export function restartPreview(context: ServiceContext): PreviewBody {
  if (isRunOnce(context.service)) return runOncePreview(context)
  const { name } = context.service
  return {
    title: `Restart ${name}?`,
    consequences: describeRollingUpdate(context, summarizeSpec(context.raw.Spec).update),
    confirm: `Restart ${name}`,
    note: 'The image and settings will not change.',
  }
}

export const restart = defineAction<'service.restart'>({
  onlyService: ({ service }) => service,
  propose: async (action, { engine, signal }) => {
    const service = await readService(engine, action.service, signal)
    return { services: [toSpecChange(service, specForRestart(service))] }
  },
  preview: (action, context) => previewServiceAction(action, context, restartPreview),
  run: (action, { engine, tools, signal }) =>
    restartService(engine, action, signal, tools.caller.ruleId !== undefined),
})
