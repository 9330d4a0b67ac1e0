// The steps that remove a node from the swarm. Each step can safely run again after an interruption.
import { AppError } from '#shared/errors.ts'
import type { Availability, SwarmNode } from '#shared/model/swarm/node.ts'
import { watchRoleChange } from '#core/actions/watchRoleChange.ts'
import type { ProgressPoller, PollStatus } from '#core/actions/progressPoller.ts'
import { leaveSwarm, readMembership } from '#core/docker/membership/swarmMembership.ts'
import { deleteNode } from '#core/docker/api/nodes.ts'
import { isNotFound, orNull } from '#core/docker/notFound.ts'
import { getNode } from '#core/state/read/nodes.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { Host } from '#core/hosts/host.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { changeNode } from '../nodeRequests.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import { watch, type StepProgress, type Outcome, type Step } from '#core/actions/steps.ts'
import { changeRoleWithRetry } from '../roles/changeRole.ts'
import type { NodeOperationStatus } from '../drain/drainNode.ts'
import { isDifferentNode } from '../reachability.ts'
import type { RemovePlan } from './nodeRemovalPlan.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'
import { isTransientLeaveError } from '#core/jobs/retryPolicy.ts'
import { hasJobLabel, isIdleRunOnce } from '#shared/model/swarm/service.ts'
import { updateServiceSpec } from '../../services/index.ts'

/** Rechecks the quorum, demotes the node and waits until it is no longer a manager. */
export function demoteStep(node: SwarmNode, force: boolean, status: NodeOperationStatus): Step {
  const { id, hostname } = node
  return {
    title: `Demote ${hostname}`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      const result = yield* changeRoleWithRetry(tools, node, 'worker', force, signal)
      if (result === null) return { state: 'stopped' }
      status.demoted = true
      const finalStatus = yield* watch(tools, signal, watchRoleChange(id, 'worker', false))
      if (finalStatus === null) return { state: 'stopped' }
      if (finalStatus.state !== 'converged') {
        status.summary = finalStatus.detail
        status.demoted = false
        return { state: 'superseded', detail: finalStatus.detail }
      }
      return { state: 'done', detail: finalStatus.detail }
    },
  }
}

/**
 * @param to the new availability. When several nodes are drained together, each is set to `pause` first, so
 * that tasks do not move between them.
 */
export function drainStep(
  { id, hostname }: SwarmNode,
  status: NodeOperationStatus,
  to: Exclude<Availability, 'active'> = 'drain',
): Step {
  const [title, label, detail] =
    to === 'drain'
      ? [`Drain ${hostname}`, 'set to drain', 'Tasks are moving to other nodes']
      : [`Pause ${hostname}`, 'paused', 'The node accepts no new tasks']
  return {
    title,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      const result = yield* retryRequest(tools, signal, (engine, timeoutSignal) =>
        changeNode(engine, id, ({ Spec: spec }) => ({ ...spec, Availability: to }), timeoutSignal),
      )
      if (result === null) return { state: 'stopped' }
      status.summary = `${hostname} is ${label} but still in the swarm`
      return { state: 'done', detail }
    },
  }
}

/**
 * How long to retry leaving the swarm. A manager takes a few seconds to notice its demotion, and a lost
 * connection may recover.
 */
const LEAVE_TIMEOUT_MS = 60_000
/** Shorter timeout for a node that the managers report as down but Swarmdeck can still reach. */
const DOWN_NODE_LEAVE_TIMEOUT_MS = 30_000
const RETRY_DELAY_MS = 1000

/**
 * Tells Docker on the node to leave the swarm. The step is skipped if the node goes offline.
 *
 * If the node was already reported as down, the leave is forced. A manager that is cut off from the swarm
 * never learns that it was demoted, and Docker lets a manager leave only by force.
 */
export function leaveStep(
  { id, hostname, state: initialState }: SwarmNode,
  links: Pick<ActionTools, 'nodeHost'>,
  force: boolean,
  status: NodeOperationStatus,
): Step {
  const wasDown = initialState === 'down'
  const timeoutMs = wasDown ? DOWN_NODE_LEAVE_TIMEOUT_MS : LEAVE_TIMEOUT_MS
  return {
    title: `Make ${hostname} leave the swarm`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      let lastMessage = ''
      for await (const attempt of pollAttempts({ intervalMs: RETRY_DELAY_MS, signal })) {
        const timeoutSignal = abortAfter(timeoutMs)
        try {
          const host = await links.nodeHost(id, AbortSignal.any([signal, timeoutSignal]))
          const nodeEngine = await host.engine(AbortSignal.any([signal, timeoutSignal]))
          const { state, nodeId, manager } = await readMembership(nodeEngine, timeoutSignal)
          if (state === 'inactive') return markLeft(host, 'The node had already left the swarm')
          if (nodeId === id && (wasDown || !manager)) {
            await leaveSwarm(nodeEngine, { force: wasDown }, timeoutSignal)
            return markLeft(host, 'The node left the swarm')
          }
          status.replaced = nodeId !== null && nodeId !== id
          lastMessage =
            nodeId === id
              ? 'The node has not switched to the worker role yet'
              : 'A different server responds at this address'
        } catch (error) {
          if (signal.aborted) break
          if (error instanceof AppError && isDifferentNode(error)) status.replaced = true
          lastMessage = errorMessage(error)
          if (!isTransientLeaveError(error)) {
            if (wasDown || force) return leaveSkipped(`Could not send the leave command: ${lastMessage}`)
            throw error
          }
        }
        const current = yield* retryRequest(tools, signal, (engine, each) => getNode(engine, id, each))
        if (current === null) break
        const hasTimedOut = attempt.elapsedMs() > timeoutMs
        if (current.value.state === 'down' && (hasTimedOut || !wasDown))
          return leaveSkipped(`${hostname} is down, so the leave command could not be sent`)
        if (hasTimedOut) {
          if (force) return leaveSkipped(`Could not send the leave command: ${lastMessage}`)
          throw new AppError('timeout', `Could not send the leave command to ${hostname}: ${lastMessage}`, {
            hint: `Fix the connection to ${hostname} and try again, or remove the node by force.`,
          })
        }
        yield { detail: lastMessage }
      }
      return { state: 'stopped' }
    },
  }

  function markLeft(host: Host, detail: string): Outcome {
    status.formerHost = host
    status.summary = `${hostname} has left the swarm but is still in the node list`
    status.demoted = false
    return { state: 'done', detail }
  }
  function leaveSkipped(detail: string): Outcome {
    status.leaveSkipped = true
    return { state: 'skipped', detail }
  }
}

/** The managers mark a node as down after about 15 seconds without a heartbeat. */
export function waitUntilDownStep({ id, hostname }: SwarmNode, status: NodeOperationStatus): Step {
  return {
    title: `Wait until ${hostname} is down`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      // Skip the wait if the node was not told to leave, because it keeps sending heartbeats and never goes down.
      if (status.leaveSkipped === true)
        return { state: 'skipped', detail: 'The leave command was not sent to the node' }
      const finalStatus = yield* watch(tools, signal, watchUntilDown(id, hostname))
      if (finalStatus === null) return { state: 'stopped' }
      if (finalStatus.state === 'superseded') {
        status.summary = finalStatus.detail
        return { state: 'superseded', detail: finalStatus.detail }
      }
      return { state: 'done', detail: finalStatus.detail }
    },
  }
}

function watchUntilDown(id: string, hostname: string): ProgressPoller {
  const finalStatus = (state: 'converged' | 'superseded', detail: string): PollStatus => ({
    state,
    progress: null,
    detail,
    log: [],
  })
  return {
    resume: () => {},
    poll: async (engine, _, signal) => {
      try {
        const { state } = await getNode(engine, id, signal)
        return state === 'down'
          ? finalStatus('converged', `The managers report ${hostname} as down`)
          : {
              state: 'running',
              progress: null,
              detail: 'Waiting for the node’s heartbeat to time out',
              log: [],
            }
      } catch (error) {
        if (!isNotFound(error)) throw error
        return finalStatus('superseded', `Someone else removed ${hostname}`)
      }
    },
  }
}

export function removeStep(
  { id, hostname }: SwarmNode,
  force: boolean,
  plan: RemovePlan,
  status: NodeOperationStatus,
): Step {
  return {
    title: `Remove ${hostname} from the list`,
    async *run(tools: StepTools, signal: AbortSignal): AsyncGenerator<StepProgress, Outcome> {
      const result = yield* retryRequest(tools, signal, async (engine, each) => {
        // Swarm deletes the node's tasks, and would then run a finished migration again.
        const { services, tasks } = tools.state()
        const used = new Set(tasks.values().flatMap((task) => (task.nodeId === id ? [task.serviceId] : [])))
        for (const job of services.values())
          if (used.has(job.id) && isIdleRunOnce(job) && hasJobLabel(job) && job.mode.kind === 'replicated')
            await orNull(
              updateServiceSpec(
                engine,
                job.id,
                { apply: ({ Spec }) => ({ ...Spec, Mode: { Replicated: { Replicas: 0 } } }) },
                each,
              ),
            )
        return orNull(deleteNode(engine, id, each, { force, about: `node ${hostname}` }))
      })
      if (result === null) return { state: 'stopped' }
      status.summary = describeRemoval(hostname, plan, status)
      return { state: 'done', detail: 'The node is no longer listed' }
    },
  }
}

function describeRemoval(
  hostname: string,
  { leave, leaveLocation }: RemovePlan,
  { leaveSkipped, replaced }: NodeOperationStatus,
): string {
  if (leave === 'told' && leaveSkipped !== true) return `${hostname} left the swarm and was removed`
  if (leave === 'replaced' || replaced === true) return `Removed the node entry for ${hostname}`
  return `${hostname} was removed. When the server is reachable, run docker swarm leave --force ${leaveLocation}`
}
