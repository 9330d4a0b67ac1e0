// The steps that move a cluster to the always-on host: its connection, credentials, stacks and rules.
import type { Client } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import type { AutomationState } from '../../../shared/model/automation.ts'
import type { Connection } from '../../../shared/model/connection.ts'
import { errorMessage } from '../../../shared/util/errorMessage.ts'
import { counted } from '../../core/actions/consequence.ts'
import type { Closing, Outcome, Step } from '../../core/actions/steps.ts'
import { each as several } from '../../core/jobs/several.ts'
import { isInterruption, withDeadline, type FarHost } from './farHost.ts'
import type { Handovers } from './handover.ts'
import { moveAlerts } from './moveAlerts.ts'
import { moveStacks, whyNotRead } from './moveStacks.ts'
import { addDestination, farEndpoint, letIn, trusting, trustNodes } from './moveAccess.ts'
import { followedBy, missingFor, planMove, usedBy, type PlanDeps } from './movePlan.ts'

export interface MoveParts extends PlanDeps {
  readonly handovers: Handovers
}

const REQUEST_TIMEOUT_MS = 60_000
const atOnce = 4

export interface Move {
  readonly steps: readonly Step[]
  readonly closing: Closing
}

/**
 * Every step but the last only adds to the host and skips what the host has, so it can be interrupted and repeated. The last
 * step hands the rules over. Errors: `input.invalid` if the cluster cannot move.
 */
export async function prepareMove(
  connection: Connection,
  host: FarHost,
  parts: MoveParts,
  options: { readonly heartbeat: boolean; readonly operationId: () => string; readonly signal: AbortSignal },
): Promise<Move> {
  const { own, store, handovers } = parts
  const swarmId =
    connection.swarmId ??
    (await own.connections.test({ id: connection.id }, { signal: options.signal })).swarmId
  if (swarmId === null)
    throw new AppError('input.invalid', `${connection.name} is not connected to a swarm manager.`, {
      hint: 'Connect to a manager, then move again.',
    })
  const planning = withDeadline(host, REQUEST_TIMEOUT_MS, options.signal)
  const there = await planning.client.connections.list()
  const planned = await planMove({ ...connection, swarmId }, planning, there, parts)
  if (planned.plan.obstacle !== null) throw new AppError('input.invalid', `${planned.plan.obstacle}.`)

  let remoteId = planned.there?.id ?? ''
  let moving = planned.rules
  let moved = 0
  let problemCount = 0
  const keepHere = (stays: (rule: AutomationState) => boolean): void => {
    moving = moving.filter((rule) => !stays(rule))
  }
  /** @param run returns the problems that do not prevent later steps */
  const step = (title: string, run: (far: FarHost, signal: AbortSignal) => Promise<string[]>): Step =>
    moveStep(title, async (signal) => {
      const problems = await run(withDeadline(host, REQUEST_TIMEOUT_MS, signal), signal)
      problemCount += problems.length
      return problems
    })

  async function connect(far: FarHost, signal: AbortSignal): Promise<string[]> {
    const verify = async (target: Parameters<Client['connections']['test']>[0]): Promise<void> => {
      const tested = await trusting(() => far.client.connections.test(target), far, parts).catch(
        (cause: unknown) => {
          if (isInterruption(cause)) throw cause
          throw new AppError(
            'connection.notConnected',
            `${far.name} cannot reach the cluster: ${errorMessage(cause)}`,
            {
              hint: `Correct the connection on ${far.name}, then move again.`,
              cause,
            },
          )
        },
      )
      if (tested.swarmId !== swarmId)
        throw new AppError('engine.conflict', `From ${far.name}, this address points to another swarm.`, {
          hint: 'Use a manager address that both machines share.',
        })
    }
    const { endpoint, name, readOnly } = connection
    if (planned.there !== undefined || endpoint.kind !== 'ssh') {
      await verify({ id: remoteId })
      return []
    }
    const secrets = store.secrets.of(connection.id, endpoint)
    const limit = () => AbortSignal.any([signal, AbortSignal.timeout(REQUEST_TIMEOUT_MS)])
    const problems =
      planned.plan.logins.length > 0 ? await letIn(connection, planned.way, secrets, far, parts, limit()) : []
    const draft = { name, readOnly, endpoint: farEndpoint(endpoint, planned.way, secrets) }
    try {
      await verify(draft)
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'connection.notConnected') throw error
      // An unreachable connection is saved, so that it can be corrected on the host.
      await far.client.connections.add(draft)
      const message = [error.message, ...problems].join('\n')
      throw new AppError(error.code, message, { hint: error.hint, cause: error })
    }
    remoteId = (await far.client.connections.add(draft)).id
    await trustNodes(remoteId, far, parts, limit())
    return problems
  }

  async function copyDestinations(far: FarHost): Promise<string[]> {
    const problems: string[] = []
    for (const match of missingFor(moving, planned.destinations))
      await addDestination(match, far, parts).catch((error: unknown) => {
        if (isInterruption(error)) throw error
        keepHere((rule) => usedBy(rule, [match]).length > 0)
        problems.push(
          `${far.name} cannot use ${match.destination.name}, so its rules stay here: ${errorMessage(error)}`,
        )
      })
    return problems
  }

  async function copyStacks(far: FarHost): Promise<string[]> {
    const unmoved = await moveStacks(planned.stacks, remoteId, far, parts)
    const unread = new Map<string, string>()
    const followed = [...new Set(moving.flatMap(followedBy))].filter((stack) => !unmoved.has(stack))
    await several(followed, atOnce, async (stack) => {
      const why = await whyNotRead(stack, planned.stacks, far)
      if (why !== null) unread.set(stack, why)
    })
    keepHere((rule) => followedBy(rule).some((stack) => unmoved.has(stack) || unread.has(stack)))
    return [
      ...[...unmoved].map(([stack, why]) => `${stack} and its rules stay here. ${why}`),
      ...[...unread].map(([stack, why]) => `The rule that deploys ${stack} stays here. ${why}`),
    ]
  }

  async function copyAlerts(far: FarHost): Promise<string[]> {
    const disabled = await moveAlerts(planned.alerts, far)
    const problems = moving.flatMap(({ name, when }) =>
      when.kind === 'alert' && disabled.has(when.rule)
        ? `“${name}” stays here, because the alert rule that triggers it is turned off on ${far.name}.`
        : [],
    )
    keepHere(({ when }) => when.kind === 'alert' && disabled.has(when.rule))
    return problems
  }

  async function handOver(far: FarHost): Promise<string[]> {
    const result = await handovers.start(options.operationId(), far, {
      connectionId: connection.id,
      remoteId,
      ruleIds: moving.map(({ id }) => id),
      destinations: Object.fromEntries(
        planned.destinations.map(({ destination, remoteName }) => [destination.name, remoteName]),
      ),
      followsLabels: planned.followsLabels,
      heartbeat: options.heartbeat && planned.plan.heartbeat === 'moves',
    })
    moved = result.moved
    return result.problems
  }

  const summary = (): string => `${counted(moved, 'rule')} moved to ${host.name}`
  return {
    steps: [
      // A node that the host cannot log in to does not keep the cluster from working there.
      moveStep(
        `Connect ${host.name} to the cluster`,
        (signal) => connect(withDeadline(host, REQUEST_TIMEOUT_MS, signal), signal),
        'done',
      ),
      ...(planned.plan.destinations.length > 0 ? [step('Copy backup destinations', copyDestinations)] : []),
      step('Copy stacks and credentials', copyStacks),
      step('Copy alert channels and alert rules', copyAlerts),
      step('Hand over the rules', handOver),
    ],
    closing: {
      done: () =>
        problemCount === 0
          ? summary()
          : { state: 'failed', detail: `${summary()}, with ${counted(problemCount, 'problem')}` },
      standing: () =>
        handovers.describe(connection.id) ?? (moved === 0 ? 'The rules stay on this computer' : summary()),
    },
  }
}

/**
 * @param run returns the problems that do not prevent later steps
 * @param withProblems the state of the step if there are any
 */
export const moveStep = (
  title: string,
  run: (signal: AbortSignal) => Promise<string[]>,
  withProblems: 'done' | 'failed' = 'failed',
): Step => ({
  title,
  async *take(_, signal) {
    yield { detail: '' }
    return await run(signal).then(
      (problems): Outcome => ({
        state: problems.length === 0 ? 'done' : withProblems,
        detail: problems.join('\n'),
      }),
      (error: unknown): Outcome => {
        if (signal.aborted) return { state: 'stopped' }
        throw error
      },
    )
  },
})
