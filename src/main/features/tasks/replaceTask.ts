// Swarm has no API for replacing a single task. Instead, the container is stopped on its node, and Swarm starts
// a new task in the same slot according to the restart policy.
import { z } from 'zod'
import type { ActionOf } from '#shared/actions/index.ts'
import { AppError } from '#shared/errors.ts'
import { eligibleNodes } from '#shared/swarm/constraintMatch.ts'
import { writtenLocalData, type Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { AcceptedAction, StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence, formatList } from '#core/actions/previewText.ts'
import { defineAction, type ActionContext, type PreviewBody } from '#core/actions/defineAction.ts'
import { readTasks } from '#core/actions/readTasks.ts'
import type { ProgressPoller } from '#core/actions/progressPoller.ts'
import { runSteps, watch, type Step } from '#core/actions/steps.ts'
import {
  liveTasks,
  loadServiceContext,
  proposeRestart,
  summarizeSpec,
  type ServiceContext,
} from '../services/index.ts'
import { controlContainer } from '#core/docker/api/containers.ts'
import type { Engine } from '#core/docker/engine.ts'

type ReplaceAction = ActionOf<'task.replace'>

/** Swarm uses these values if the service spec does not set them. */
const DEFAULT_RESTART_DELAY_NS = 5e9
const DEFAULT_STOP_GRACE_NS = 10e9

const policySpec = z.object({
  TaskTemplate: z.object({
    RestartPolicy: z.object({ Delay: z.number().nullish(), MaxAttempts: z.number().nullish() }).nullish(),
    ContainerSpec: z.object({ StopGracePeriod: z.number().nullish() }).nullish(),
  }),
})

interface ReplacementPlan {
  readonly service: Service
  readonly task: Task & { readonly nodeId: string; readonly containerId: string }
  readonly node: string
  readonly container: string
  /** Seconds that the container has to stop gracefully. If null, it is killed immediately. */
  readonly grace: number | null
  readonly delay: number
  readonly maxAttempts: number
}

/**
 * Throws AppError `engine.notFound` if the task does not exist. Throws AppError `engine.conflict` if the task is not running or
 * if Swarm would not replace it.
 */
function planReplacement({ service, raw, tasks, nodes }: ServiceContext, reference: string): ReplacementPlan {
  const matches = tasks.filter(({ id, name }) => id === reference || name === reference)
  const task = matches.find(({ phase }) => phase === 'running') ?? matches[0]
  if (task === undefined) throw new AppError('engine.notFound', `${service.name} has no task ${reference}.`)
  const { nodeId, containerId } = task
  if (task.phase !== 'running' || nodeId === null || containerId === null)
    throw new AppError('engine.conflict', `${task.name} is not running.`)
  if (service.restart === 'none')
    throw new AppError(
      'engine.conflict',
      `This task cannot be replaced, because Swarm would not start a new task for ${service.name}.`,
      {
        hint: 'The service’s restart condition is “none”. Restart the service instead.',
      },
    )
  const { RestartPolicy: policy, ContainerSpec: container } = policySpec.parse(raw.Spec).TaskTemplate
  return {
    service,
    task: { ...task, nodeId, containerId },
    node: nodes.get(nodeId)?.hostname ?? nodeId,
    container: containerId.slice(0, 12),
    // With the `on-failure` restart policy, kill the container. After a graceful stop it could exit with
    // code 0, and Swarm would not replace the task.
    grace:
      service.restart === 'any'
        ? Math.ceil((container?.StopGracePeriod ?? DEFAULT_STOP_GRACE_NS) / 1e9)
        : null,
    delay: Math.round((policy?.Delay ?? DEFAULT_RESTART_DELAY_NS) / 1e9),
    maxAttempts: policy?.MaxAttempts ?? 0,
  }
}

const commandsOf = ({ node, container, grace: graceSeconds }: ReplacementPlan): string[] => [
  `# on ${node}`,
  shellLine(graceSeconds === null ? ['docker', 'kill', container] : ['docker', 'stop', container]),
]

export function previewReplacement(context: ServiceContext, reference: string): PreviewBody {
  const plan = planReplacement(context, reference)
  const { service, task, node, grace: graceSeconds, delay: delaySeconds, maxAttempts } = plan
  const otherTasks = liveTasks(context.tasks).filter(({ id, phase }) => id !== task.id && phase === 'running')
  const isGlobal = service.mode.kind === 'global' || service.mode.kind === 'global-job'
  const mayMove = !isGlobal && eligibleNodes(context.nodes.values(), service.constraints).length > 1
  // The preflight keeps a task on its node if the task writes to local data.
  const staysOnNode = writtenLocalData(service.data).length > 0
  const nodeLocalData = mayMove && !staysOnNode ? service.data.localVolumes : []
  const startsFirst = summarizeSpec(context.raw.Spec).update.order === 'start-first'
  return {
    title: `Replace ${task.name}?`,
    consequences: [
      consequence(
        'hold',
        `${task.name} will be stopped on ${node}.`,
        graceSeconds === null
          ? `The container will be killed immediately. ${service.name} restarts only failed tasks, so Swarm would not replace a task that stopped gracefully.`
          : `The container has ${graceSeconds} s to stop gracefully before it is killed.`,
      ),
      consequence(
        'busy',
        `Swarm will start a new task ${delaySeconds === 0 ? 'immediately' : `after ${delaySeconds} s`}.`,
        isGlobal
          ? `The new task will also run on ${node}.`
          : staysOnNode
            ? ''
            : 'The new task can run on any eligible node.',
      ),
      otherTasks.length === 0
        ? consequence(
            'warn',
            `${service.name} will be down until the new task starts.`,
            startsFirst
              ? 'To avoid downtime, restart the service instead. The new task will then start before the old one stops.'
              : '',
          )
        : consequence(
            'ok',
            `${otherTasks.length} ${otherTasks.length === 1 ? 'other task' : 'other tasks'} will keep running.`,
          ),
      ...(nodeLocalData.length > 0
        ? [
            consequence(
              'warn',
              `The task’s data exists only on ${node}.`,
              `${formatList(nodeLocalData)} ${nodeLocalData.length === 1 ? 'is' : 'are'} on that node’s local disk.`,
            ),
          ]
        : []),
      ...(maxAttempts > 0
        ? [
            consequence(
              'warn',
              `The new task will count toward the service’s restart limit of ${maxAttempts}.`,
            ),
          ]
        : []),
      consequence('idle', 'Files written inside the task’s container will be lost. Volumes will be kept.'),
    ],
    confirm: 'Replace task',
    commands: commandsOf(plan),
  }
}

function replace(
  context: ServiceContext,
  action: ReplaceAction,
  tools: Pick<ActionTools, 'nodeHost'>,
): AcceptedAction {
  const plan = planReplacement(context, action.task)
  const { service, task, node } = plan
  let summary = `${task.name} is still running on ${node}`
  const stop: Step = {
    title: `Stop ${task.name} on ${node}`,
    run: async function* (_, signal) {
      yield { detail: 'Stopping' }
      const host = await tools.nodeHost(task.nodeId, signal)
      await stopContainer(await host.engine(signal), plan, signal)
      summary = `${task.name} was stopped; Swarm will replace it automatically`
      return { state: 'done', detail: 'Stopped' }
    },
  }
  const start: Step = {
    title: 'Start a new task',
    run: async function* (steps, signal) {
      const result = yield* watch(steps, signal, watchReplacement(plan, steps))
      if (result === null) return { state: 'stopped' }
      if (result.state === 'superseded') return { state: 'superseded', detail: result.detail }
      if (result.state === 'failed') throw new AppError('engine.failed', result.detail)
      summary = result.detail
      return { state: 'done', detail: result.detail }
    },
  }
  return {
    target: { kind: 'service', id: service.id, name: service.name },
    follow: {
      kind: 'steps',
      run: (steps, signal) =>
        runSteps([stop, start], { done: () => summary, describeState: () => summary }, steps, signal),
    },
    warnings: [],
    undo: null,
    action: { ...action, service: service.name, task: task.name },
    commands: commandsOf(plan),
  }
}

const stopContainer = (
  engine: Engine,
  { task, grace: graceSeconds }: ReplacementPlan,
  signal: AbortSignal,
): Promise<unknown> =>
  controlContainer(engine, task.containerId, graceSeconds === null ? 'kill' : 'stop', signal, {
    ...(graceSeconds === null ? {} : { query: { t: graceSeconds } }),
    about: `container of ${task.name}`,
  })

/** The operation fails once this many replacement tasks have failed. */
const MAX_FAILED_TASKS = 3

function watchReplacement({ service, task }: ReplacementPlan, tools: StepTools): ProgressPoller {
  return {
    resume: () => {},
    poll: async (engine, nodes, signal) => {
      const names = { service: () => service, nodeName: (id: string) => nodes.get(id)?.hostname }
      const all = await readTasks(engine, { service: [service.id] }, signal, names)
      const replacements = all
        .filter(
          ({ id, slot, nodeId, createdAt }) =>
            id !== task.id &&
            slot === task.slot &&
            (slot !== null || nodeId === task.nodeId) &&
            createdAt > task.createdAt,
        )
        .toSorted((a, b) => b.createdAt.localeCompare(a.createdAt))
      const [newest] = replacements
      const failures = replacements.filter(({ phase }) => phase === 'failed')
      const report = (state: 'running' | 'converged' | 'failed' | 'superseded', detail: string) => ({
        state,
        progress: null,
        detail,
        log: [],
      })
      if (newest === undefined)
        return tools.state().services.has(service.id)
          ? report('running', 'Waiting for Swarm')
          : report('superseded', 'The service was removed in the meantime')
      const hostname = nodes.get(newest.nodeId ?? '')?.hostname
      if (newest.phase === 'running')
        return report('converged', `${newest.name} is running on ${hostname ?? 'a node'}`)
      const reason = newest.error ?? newest.message
      if (failures.length >= MAX_FAILED_TASKS)
        return report('failed', `The new tasks keep failing: ${reason}`)
      return report(
        'running',
        `${hostname === undefined ? 'Waiting for a node' : `On ${hostname}`}: ${reason}`,
      )
    },
  }
}

const checkReplacement = async (service: string, context: ActionContext) =>
  context.tools.preflight(await proposeRestart(service, context, { stopsFirst: true }), context)

export const replaceTask = defineAction<'task.replace'>({
  preview: async ({ service, task }, context) => {
    const { engine, tools, signal } = context
    const details = await loadServiceContext(engine, await tools.clusterState(signal), service, signal)
    const body = previewReplacement(details, task)
    await checkReplacement(service, context)
    return body
  },
  run: async (action, context) => {
    const { engine, tools, signal } = context
    const details = await loadServiceContext(engine, await tools.clusterState(signal), action.service, signal)
    const accepted = replace(details, action, tools)
    await (await checkReplacement(action.service, context)).pinNow()
    return accepted
  },
})
