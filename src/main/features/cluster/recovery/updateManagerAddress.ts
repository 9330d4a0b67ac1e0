// Updates a manager's address in the Raft state. This is needed after a manager is restored on another
// server, because the Raft state still contains the old server's address.
import { errorMessage } from '#shared/util/errorMessage.ts'
import { AppError } from '#shared/errors.ts'
import type { StepTools, AcceptedAction } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { consequence } from '#core/actions/previewText.ts'
import { STALL_TIMEOUT_MS, stallError } from '#core/jobs/timeouts.ts'
import type { PreviewBody } from '#core/actions/defineAction.ts'
import { watchRoleChange } from '#core/actions/watchRoleChange.ts'
import { retryRequest } from '#core/actions/retryRequest.ts'
import {
  watch,
  type StepsSummary,
  type StepProgress,
  type Outcome,
  type Step,
  runSteps,
} from '#core/actions/steps.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { ClusterState } from '#core/state/clusterState.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { getNode } from '#core/state/read/nodes.ts'
import { hostOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import { changeRoleWithRetry, preparePromotion, describeRoleEffects } from '../../nodes/index.ts'
import {
  removeRedirectScript,
  addRedirectScript,
  redirectCommand,
  REDIRECT_TTL_SECONDS,
} from './redirectOldManagerAddress.ts'
import { type RenewContext, readRenewContext, type RenewAction } from './updateManagerAddressContext.ts'
import { pollAttempts, retryWithProgress } from '#core/jobs/waitUntil.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { isRoleChangePending } from '#core/jobs/retryPolicy.ts'

/**
 * Validates the action and returns its steps without running them. Errors from `readRenewContext` are passed
 * on.
 */
export async function updateManagerAddress(
  engine: Engine,
  action: RenewAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  const context = await readRenewContext(engine, action, tools, signal)
  const { steps, closing, leftovers } = createRenewSteps(context, tools)
  return {
    target: { kind: 'cluster', id: null, name: tools.connection.name },
    follow: { kind: 'steps', run: (each, stop) => runSteps(steps, closing, each, stop) },
    warnings: [],
    undo: null,
    leftovers,
    action: { ...action, node: context.old.name },
    commands: commandsOf(context),
  }
}

/** Throws the same errors as `updateManagerAddress`. */
export async function renewPreview(
  engine: Engine,
  getState: () => Promise<ClusterState>,
  action: RenewAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const [context, state] = await Promise.all([readRenewContext(engine, action, tools, signal), getState()])
  const { old, helper, isTemporary, connected } = context
  const { name } = old
  const node = state.nodes.get(old.nodeId)
  return {
    subject: name,
    title: `Update the address of ${name}?`,
    intro: `The swarm still lists ${name} at ${hostOf(old.told)}, but the node is now at ${hostOf(old.now)}.`,
    consequences: [
      consequence(
        'busy',
        `${helper.hostname} will demote ${name} and then promote it again.`,
        'Docker records the new address when the node is promoted. The update takes about a minute, and tasks will keep running.',
      ),
      ...(isTemporary
        ? [
            consequence(
              'warn',
              `${helper.hostname} will temporarily become a manager.`,
              'With only two managers, the swarm needs both to be online. Do not restart either node until one minute after the update finishes.',
            ),
            consequence(
              'hold',
              `On ${helper.hostname}, traffic to ${old.told} will be redirected to ${old.now}.`,
              `This adds one iptables rule. The rule will be removed when the update finishes, or automatically after ${REDIRECT_TTL_SECONDS / 60} min.`,
            ),
          ]
        : []),
      ...(connected === old.nodeId
        ? [
            consequence(
              'idle',
              'Swarmdeck will be unable to read the cluster state for a few seconds.',
              `Swarmdeck is connected through ${name}, which will briefly be a worker. Only managers can report the cluster state.`,
            ),
          ]
        : []),
      ...(node === undefined
        ? []
        : describeRoleEffects(
            { node, nodes: state.nodes, services: state.services, tasks: [...state.tasks.values()] },
            'worker',
          ).filter(({ tone }) => tone === 'warn' || tone === 'bad')),
    ],
    commands: commandsOf(context),
    confirm: 'Update address',
    note: 'If the update is interrupted, Swarmdeck will report which nodes are managers.',
  }
}

/**
 * Returns the shell commands that would make the same change manually, grouped by the node to run them on.
 */
export function commandsOf({ old, helper, isTemporary }: RenewContext): string[] {
  const roleCommands = [`docker node demote ${old.name}`, `docker node promote ${old.name}`]
  if (!isTemporary) return [`# on ${helper.hostname}`, ...roleCommands]
  return [
    `# on ${helper.hostname}`,
    `sudo ${redirectCommand('open', old)}`,
    `# on ${old.name}`,
    `docker node promote ${helper.hostname}`,
    `# on ${helper.hostname}`,
    ...roleCommands,
    `# on ${old.name}`,
    `docker node demote ${helper.hostname}`,
    `# on ${helper.hostname}`,
    `sudo ${redirectCommand('close', old)}`,
  ]
}

// Docker records a manager's new address when another manager demotes it and then promotes it again. If the
// swarm has no other manager, Swarmdeck temporarily promotes a worker for this purpose. An iptables rule on
// that worker redirects traffic from the old address to the new address.

/**
 * How long to retry a role change. Docker may reject it while the previous role change is still being
 * committed.
 */
const ROLE_RETRY_MS = 45_000
const POLL_INTERVAL_MS = 1000
/**
 * How long to wait for a role change. A new manager must first fetch its certificate and the entire Raft
 * state.
 */
const ROLE_TIMEOUT_MS = 120_000

function createRenewSteps(
  { old, connected, helper, isTemporary }: RenewContext,
  { nodeHost, connectedHost, clusterState }: Pick<ActionTools, 'nodeHost' | 'connectedHost' | 'clusterState'>,
): { readonly steps: readonly Step[]; readonly closing: StepsSummary; readonly leftovers: () => string[] } {
  const { name } = old
  const manager = { id: old.nodeId, hostname: name }
  /** Tracks what to roll back and report if the operation stops midway. */
  const progress = { detour: false, raised: false, demoted: false, isWorker: false, renewed: false }

  /**
   * Returns tools that connect directly to Docker on the given node. The shared cluster connection is
   * unsuitable, because it can fail over to the helper node while the manager is demoted.
   */
  const toolsFor = (nodeId: string, tools: StepTools): StepTools => ({
    ...tools,
    engine: async (signal) => {
      const host = await (nodeId === connected ? connectedHost(signal) : nodeHost(nodeId, signal))
      return host.engine(signal)
    },
  })
  const runOnHelper = async (script: string, signal: AbortSignal): Promise<void> => {
    const shell = await (await nodeHost(helper.id, signal)).shell(signal)
    await shell.runOrThrow(script, { signal, asRoot: true })
  }

  const addRedirect: Step = {
    title: `Redirect traffic on ${helper.hostname} to the new address of ${name}`,
    async *run(_, signal) {
      yield* []
      progress.detour = true
      await runOnHelper(addRedirectScript(old), signal)
      return { state: 'done', detail: `Traffic to ${old.told} now goes to ${old.now}` }
    },
  }
  const promoteHelper: Step = {
    title: `Promote ${helper.hostname}`,
    async *run(tools, signal) {
      const engine = await toolsFor(manager.id, tools).engine(signal)
      await preparePromotion(engine, { nodeId: helper.id, force: false }, { nodeHost, clusterState }, signal)
      progress.raised = true
      return yield* changeRole(toolsFor(manager.id, tools), helper, 'manager', signal)
    },
  }
  const demote: Step = {
    title: `Demote ${name}`,
    async *run(tools, signal) {
      progress.demoted = true
      const outcome = yield* changeRole(toolsFor(helper.id, tools), manager, 'worker', signal)
      if (outcome.state !== 'done') return outcome
      // Wait until the node has noticed its demotion. If it were promoted again before then, it would resume
      // its old Raft membership.
      yield { detail: `Waiting for ${name} to become a worker` }
      for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal })) {
        const membership = yield* retryRequest(toolsFor(manager.id, tools), signal, readMembership)
        if (membership?.value.manager === false) {
          progress.isWorker = true
          return outcome
        }
        if (attempt.elapsedMs() > STALL_TIMEOUT_MS)
          throw stallError(STALL_TIMEOUT_MS, `${name} is still acting as a manager`)
      }
      return { state: 'stopped' }
    },
  }
  const promote: Step = {
    title: `Promote ${name} again`,
    always: true,
    async *run(tools, signal) {
      if (!progress.demoted) return { state: 'skipped', detail: 'The node is still a manager' }
      const helperTools = toolsFor(helper.id, tools)
      const outcome = yield* changeRole(helperTools, manager, 'manager', signal)
      if (outcome.state !== 'done') return outcome
      progress.demoted = false
      const nodeResult = yield* retryRequest(helperTools, signal, (engine, limit) =>
        getNode(engine, manager.id, limit),
      )
      const raftAddress = nodeResult?.value.manager?.address ?? ''
      if (!progress.isWorker) return { state: 'done', detail: 'The node stays a manager, at its old address' }
      if (hostOf(raftAddress) !== hostOf(old.now)) {
        throw new AppError(
          'engine.failed',
          `${name} still advertises the address ${raftAddress} to other managers.`,
        )
      }
      progress.renewed = true
      return { state: 'done', detail: `Other managers now reach this node at ${raftAddress}` }
    },
  }
  const demoteHelper: Step = {
    title: `Make ${helper.hostname} a worker again`,
    always: true,
    async *run(tools, signal) {
      if (!progress.raised) return { state: 'skipped', detail: 'The node is still a worker' }
      if (progress.demoted)
        return { state: 'skipped', detail: 'The node is now the only manager, so it was not demoted' }
      const outcome = yield* changeRole(toolsFor(manager.id, tools), helper, 'worker', signal)
      if (outcome.state === 'done') progress.raised = false
      return outcome
    },
  }
  const removeRedirect: Step = {
    title: `Remove the redirect on ${helper.hostname}`,
    always: true,
    async *run(_, signal) {
      yield* []
      if (!progress.detour) return { state: 'skipped', detail: 'No redirect was added' }
      if (progress.raised && !progress.renewed)
        return {
          state: 'skipped',
          detail: 'The redirect was kept because it is still needed. It will expire automatically',
        }
      await runOnHelper(removeRedirectScript(old), signal)
      progress.detour = false
      return { state: 'done', detail: 'Removed' }
    },
  }
  return {
    steps: isTemporary
      ? [addRedirect, promoteHelper, demote, promote, demoteHelper, removeRedirect]
      : [demote, promote],
    leftovers: () => {
      if (progress.demoted)
        return [
          `${name} may still be a worker; to promote it, run this on ${helper.hostname}: docker node promote ${name}`,
        ]
      return isTemporary && progress.raised
        ? [
            `${helper.hostname} may still be a manager; to demote it, run: docker node demote ${helper.hostname}`,
          ]
        : []
    },
    closing: {
      done: () => `New managers will now connect to ${name} at ${old.now}`,
      describeState: () =>
        [
          progress.demoted
            ? `${name} may be a worker now; to promote it, run this on ${helper.hostname}: docker node promote ${name}`
            : `${name} is a manager${progress.renewed ? ' at its new address' : ', still at its old address'}`,
          isTemporary && progress.raised ? `${helper.hostname} has not been demoted back to a worker` : '',
        ]
          .filter(Boolean)
          .join('; '),
    },
  }
}

/**
 * Promotes or demotes the node and waits until the change takes effect. Retries if Docker is still committing
 * the previous role change.
 */
async function* changeRole(
  tools: StepTools,
  node: { readonly id: string; readonly hostname: string },
  role: 'manager' | 'worker',
  signal: AbortSignal,
): AsyncGenerator<StepProgress, Outcome> {
  let retryUntil: number | null = null
  // Forcing the role change is safe. Earlier steps ensured that another manager exists, and Docker still
  // runs its own quorum check.
  const requested = yield* retryWithProgress(() => changeRoleWithRetry(tools, node, role, true, signal), {
    isRetryable: (error) =>
      isRoleChangePending(error) && Date.now() <= (retryUntil ??= Date.now() + ROLE_RETRY_MS),
    intervalMs: POLL_INTERVAL_MS,
    signal,
    attemptAfterAbort: true,
    toProgress: (error): StepProgress => ({ detail: errorMessage(error) }),
  })
  if (requested === null) return { state: 'stopped' }
  const limit = withTimeout(signal, ROLE_TIMEOUT_MS)
  const finalStatus = yield* watch(tools, limit, watchRoleChange(node.id, role, false))
  if (finalStatus === null && !signal.aborted) {
    throw new AppError(
      'timeout',
      `${node.hostname} did not become a ${role} within ${ROLE_TIMEOUT_MS / 1000} s.`,
      {
        hint: 'Check that the two nodes can reach each other on 2377/tcp, then try again.',
      },
    )
  }
  if (finalStatus === null) return { state: 'stopped' }
  return { state: finalStatus.state === 'converged' ? 'done' : 'superseded', detail: finalStatus.detail }
}
