// The steps that move a cluster to the always-on host: its connection, credentials, stacks and rules.
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import type { AutomationState } from '#shared/state/automation.ts'
import type { Connection } from '#shared/model/connection.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { pluralize } from '#core/actions/previewText.ts'
import type { StepsSummary, Outcome, Step } from '#core/actions/steps.ts'
import { forEachConcurrent as several } from '#core/jobs/forEachConcurrent.ts'
import { isInterruption, withDeadline, type RemoteHost } from './remoteHost.ts'
import type { Handovers } from './ruleHandover.ts'
import { moveAlerts } from './moveAlerts.ts'
import { moveStacks, publishStacks, checkRepositoryAccess } from './moveStacks.ts'
import { addDestination, toRemoteEndpoint, withHostKeyTrust } from './grantHostAccess.ts'
import {
  stacksDeployedBy,
  findMissingDestinations,
  planMove,
  destinationsUsedBy,
  type PlanDeps,
} from './movePlan.ts'
import { grantNodeAccess } from './nodeAccess/grantNodeAccess.ts'
import { authorizeOnCluster } from './authorizeHost.ts'
import type { ForgottenHosts } from './forget/forgottenHosts.ts'
import { findUnusedName } from '../setup/index.ts'

export interface MoveDeps extends PlanDeps {
  readonly handovers: Handovers
  readonly pairChannels: (remote: RemoteHost) => Promise<void>
  readonly settleStopOrder: ForgottenHosts['settle']
  /** Updates this computer's copy of the host's rules, in case the app quits right after the move. */
  readonly copyRules: (connectionId: string) => Promise<void>
}

const REQUEST_TIMEOUT_MS = 60_000
const MAX_PARALLEL_REPO_CHECKS = 4

const isUnreachable = (error: unknown): error is AppError =>
  error instanceof AppError && error.code === 'connection.notConnected'

export interface Move {
  readonly steps: readonly Step[]
  readonly closing: StepsSummary
}

/**
 * Builds the steps of a move. Only the last step transfers the automation rules. The earlier steps just copy
 * missing data to the host, so they are safe to interrupt and repeat.
 * @throws AppError `input.invalid` if the cluster cannot be moved
 */
export async function prepareMove(
  connection: Connection,
  host: RemoteHost,
  deps: MoveDeps,
  options: { readonly heartbeat: boolean; readonly operationId: () => string; readonly signal: AbortSignal },
): Promise<Move> {
  const { localClient, handovers } = deps
  const swarmId =
    connection.swarmId ??
    (await localClient.connections.test({ id: connection.id }, { signal: options.signal })).swarmId
  if (swarmId === null)
    throw new AppError('input.invalid', `${connection.name} is not connected to a swarm manager.`, {
      hint: 'Connect to a manager, then retry the move.',
    })
  const planningHost = withDeadline(host, REQUEST_TIMEOUT_MS, options.signal)
  const remoteConnections = await planningHost.client.connections.list()
  const movePlan = await planMove({ ...connection, swarmId }, planningHost, remoteConnections, deps)
  if (movePlan.plan.obstacle !== null) throw new AppError('input.invalid', `${movePlan.plan.obstacle}.`)

  let remoteId = movePlan.remoteConnection?.id ?? ''
  let rulesToMove = movePlan.rules
  let movedCount = 0
  let problemCount = 0
  const keepRulesLocal = (stays: (rule: AutomationState) => boolean): void => {
    rulesToMove = rulesToMove.filter((rule) => !stays(rule))
  }
  /** Creates a step. `run` returns non-fatal problems, which are counted for the final summary. */
  const step = (title: string, run: (remote: RemoteHost, signal: AbortSignal) => Promise<string[]>): Step =>
    moveStep(title, async (signal) => {
      const problems = await run(withDeadline(host, REQUEST_TIMEOUT_MS, signal), signal)
      problemCount += problems.length
      return problems
    })

  async function connect(remote: RemoteHost, signal: AbortSignal): Promise<string[]> {
    const verify = async (target: Parameters<Client['connections']['test']>[0]): Promise<void> => {
      const testResult = await withHostKeyTrust(
        () => remote.client.connections.test(target),
        remote,
        deps,
      ).catch((cause: unknown) => {
        if (isInterruption(cause)) throw cause
        throw new AppError(
          'connection.notConnected',
          `${remote.name} cannot reach the cluster: ${errorMessage(cause)}`,
          {
            hint: `If ${remote.name} needs another address, open it in your browser and connect the cluster there. Then retry the move.`,
            cause,
          },
        )
      })
      if (testResult.swarmId !== swarmId)
        throw new AppError(
          'engine.conflict',
          `${remote.name} connected to this cluster’s address but found a different swarm.`,
          {
            hint: 'This computer and the always-on host must both reach the same manager at that address.',
          },
        )
    }
    const { manager, remoteConnection, connectObstacle } = movePlan
    const { endpoint, secrets } = manager
    const grantAccess = (): Promise<string[]> =>
      grantNodeAccess({ connectionId: connection.id, remoteId, remote }, undefined, deps, signal).catch(
        (error: unknown) => {
          if (isInterruption(error)) throw error
          return [`${remote.name} was not given access to the nodes: ${errorMessage(error)}`]
        },
      )
    if (remoteConnection !== undefined || endpoint.kind !== 'ssh') {
      await deps.settleStopOrder({ localId: connection.id, remoteId }, remote.client)
      await remote.client.connections.connect({ id: remoteId })
      try {
        await verify({ id: remoteId })
        return endpoint.kind === 'ssh' ? await grantAccess() : []
      } catch (error) {
        // The host's manager may be down, so try the one that this computer uses.
        if (!isUnreachable(error) || endpoint.kind !== 'ssh' || connectObstacle !== null) throw error
      }
    }
    const problems = await authorizeOnCluster(manager, remote, deps, signal)
    const draft = {
      name: findUnusedName(remoteConnections, connection.name),
      readOnly: connection.readOnly,
      endpoint: toRemoteEndpoint(endpoint, movePlan.route, secrets),
    }
    try {
      await verify(draft)
    } catch (error) {
      if (!isUnreachable(error)) throw error
      // If the server is down, adding the key failed for the same reason.
      const reason = `: ${errorMessage(error.cause)}`
      const message = [error.message, ...problems.map((each) => each.replace(reason, '.'))].join('\n')
      throw new AppError(error.code, message, { hint: error.hint, cause: error })
    }
    if (remoteConnection === undefined) remoteId = (await remote.client.connections.add(draft)).id
    else await remote.client.connections.update({ id: remoteId, endpoint: draft.endpoint })
    return [...problems, ...(await grantAccess())]
  }

  async function copyDestinations(remote: RemoteHost, signal: AbortSignal): Promise<string[]> {
    const problems: string[] = []
    for (const match of findMissingDestinations(rulesToMove, movePlan.destinations))
      await addDestination(match, remote, deps, signal).catch((error: unknown) => {
        if (isInterruption(error)) throw error
        keepRulesLocal((rule) => destinationsUsedBy(rule, [match]).length > 0)
        problems.push(
          `Rules that use the backup destination “${match.destination.name}” stay on this computer, because ${remote.name} cannot access it: ${errorMessage(error)}`,
        )
      })
    return problems
  }

  async function copyStacks(remote: RemoteHost, signal: AbortSignal): Promise<string[]> {
    const failedStacks = await moveStacks(movePlan.stacks, remoteId, remote, deps)
    await publishStacks(movePlan.stacks, connection.id, deps, signal)
    const unreadable = new Map<string, string>()
    const trackedStacks = [...new Set(rulesToMove.flatMap(stacksDeployedBy))].filter(
      (stack) => !failedStacks.has(stack),
    )
    await several(trackedStacks, MAX_PARALLEL_REPO_CHECKS, async (stack) => {
      const reason = await checkRepositoryAccess(movePlan.stacks.repositories.get(stack) ?? '', remote)
      if (reason !== null) unreadable.set(stack, reason)
    })
    keepRulesLocal((rule) =>
      stacksDeployedBy(rule).some((stack) => failedStacks.has(stack) || unreadable.has(stack)),
    )
    return [
      ...[...failedStacks].map(
        ([stack, reason]) => `The rules that deploy ${stack} stay on this computer. ${reason}`,
      ),
      ...[...unreadable].map(
        ([stack, reason]) => `The rule that deploys ${stack} stays on this computer. ${reason}`,
      ),
    ]
  }

  async function copyAlerts(remote: RemoteHost): Promise<string[]> {
    const disabled = await moveAlerts(movePlan.alerts, remote)
    // Pairing needs the local credentials. Without a keyring, they are gone after the app quits.
    await deps.pairChannels(remote)
    const problems = rulesToMove.flatMap(({ name, when }) =>
      when.kind === 'alert' && disabled.has(when.rule)
        ? `“${name}” stays on this computer, because the alert rule that triggers it is turned off on ${remote.name}.`
        : [],
    )
    keepRulesLocal(({ when }) => when.kind === 'alert' && disabled.has(when.rule))
    return problems
  }

  async function handOver(remote: RemoteHost): Promise<string[]> {
    const result = await handovers.start(options.operationId(), remote, {
      connectionId: connection.id,
      remoteId,
      ruleIds: rulesToMove.map(({ id }) => id),
      destinations: Object.fromEntries(
        movePlan.destinations.map(({ destination, remoteName }) => [destination.name, remoteName]),
      ),
      followsLabels: movePlan.followsLabels,
      heartbeat: options.heartbeat && movePlan.plan.heartbeat === 'moves',
    })
    movedCount = result.moved
    await deps.copyRules(connection.id)
    return result.problems
  }

  const summary = (): string =>
    movedCount === 0 && problemCount === 0 && movePlan.plan.staying.length === 0
      ? `${host.name} now watches ${connection.name}`
      : `${pluralize(movedCount, 'rule')} moved to ${host.name}`
  return {
    steps: [
      // This step succeeds even if the host cannot log in to some nodes, because the cluster is still usable.
      moveStep(
        `Connect ${host.name} to the cluster`,
        (signal) => connect(withDeadline(host, REQUEST_TIMEOUT_MS, signal), signal),
        'done',
      ),
      ...(movePlan.plan.destinations.length > 0 ? [step('Copy backup destinations', copyDestinations)] : []),
      step('Share stacks and copy credentials', copyStacks),
      step('Copy alert channels and alert rules', copyAlerts),
      step('Transfer the rules', handOver),
    ],
    closing: {
      done: () =>
        problemCount === 0
          ? summary()
          : { state: 'failed', detail: `${summary()}, with ${pluralize(problemCount, 'problem')}` },
      describeState: () =>
        handovers.describe(connection.id) ??
        (movedCount === 0 ? 'The rules stay on this computer' : summary()),
    },
  }
}

/**
 * Creates one step of a move. If `run` returns any problems, the step ends in `stateOnProblems`, but the move
 * continues.
 */
export const moveStep = (
  title: string,
  run: (signal: AbortSignal) => Promise<string[]>,
  stateOnProblems: 'done' | 'failed' = 'failed',
): Step => ({
  title,
  async *run(_, signal) {
    yield { detail: '' }
    return await run(signal).then(
      (problems): Outcome => ({
        state: problems.length === 0 ? 'done' : stateOnProblems,
        detail: problems.join('\n'),
      }),
      (error: unknown): Outcome => {
        if (signal.aborted) return { state: 'stopped' }
        throw error
      },
    )
  },
})
