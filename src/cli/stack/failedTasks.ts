// Finds the tasks that made a deploy fail, with their last log lines.
import type { StackPlan } from '#shared/model/swarm/stack.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import type { FailedTask, Report } from './report.ts'
import type { Session } from './session.ts'
import { isStepOfService } from '#shared/state/legacyText.ts'

const LOG_LINES = 20
const UP_LOG_LINES = 1000
const MAX_SERVICES = 10
const READ_TIMEOUT_MS = 15_000

/** Never throws, because a missing log must not hide the result of the deploy. */
export async function readFailedTasks(
  { client, connectionId, options, terminal }: Session,
  plan: StackPlan,
  { steps }: NonNullable<Report['deploy']>,
): Promise<FailedTask[]> {
  const timeout = AbortSignal.timeout(READ_TIMEOUT_MS)
  const callOptions = { signal: AbortSignal.any([terminal.interrupt, timeout]) }
  const tail = options.verb === 'up' ? UP_LOG_LINES : LOG_LINES
  const failedTasks: FailedTask[] = []
  try {
    const { members } = await client.stacks.get({ connectionId, stack: plan.stack }, callOptions)
    const failing = members.filter(
      ({ name, health }) =>
        !['running', 'complete', 'stopped'].includes(health) ||
        steps.some((step) => step.state === 'failed' && isStepOfService(step, name)),
    )
    for (const service of failing.slice(0, MAX_SERVICES)) {
      const tasks = await client.services.tasks({ connectionId, service: service.id }, callOptions)
      const [task] = tasks
        .filter(({ phase }) => phase === 'failed')
        .toSorted((a, b) => Date.parse(b.createdAt) - Date.parse(a.createdAt))
      if (task === undefined) continue
      const log: string[] = []
      failedTasks.push({
        service: service.name,
        task: task.name,
        error: task.error,
        healthCheck: task.healthCheck,
        exitCode: task.exitCode,
        log,
      })
      if (task.containerId === null) continue
      for await (const item of client.logs.read(
        { connectionId, target: { kind: 'task', id: task.id }, tail },
        callOptions,
      )) {
        if (item.kind === 'lines') log.push(...item.lines.map(({ text }) => text))
        else if ('text' in item) terminal.err(item.text)
      }
    }
  } catch (error) {
    terminal.err(
      `The logs could not be read: ${timeout.aborted ? 'The nodes did not respond in time.' : errorMessage(error)}`,
    )
  }
  return failedTasks
}
