// Updates a manager's address in the Raft state, which keeps the old one after a restore on another server.
import { AppError } from '../../../shared/errors.ts'
import type { StepTools, Accepted } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { consequence } from '../../core/actions/consequence.ts'
import { STALL_TIMEOUT_MS, stallError } from '../../core/actions/deadlines.ts'
import type { PreviewBody } from '../../core/actions/define.ts'
import { followRole } from '../../core/actions/followRole.ts'
import {
  insist,
  watch,
  type Closing,
  type Glimpse,
  type Outcome,
  type Step,
  takeSteps,
} from '../../core/actions/steps.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { ClusterState } from '../../core/state/clusterState.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { getNode } from '../../core/state/read/nodes.ts'
import { hostOf } from '../../core/state/savedAddresses.ts'
import { insistOnRole, roleEffects } from '../nodes/index.ts'
import { closeDetour, openDetour, detourCommand, detourSeconds } from './detour.ts'
import { type RenewScene, readRenewScene, type RenewAction } from './renewScene.ts'
import { pause } from '../../../shared/util/pause.ts'

/** Only the steps make changes. Throws the errors of `readRenewContext`. */
export async function renewAddress(
  engine: Engine,
  action: RenewAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<Accepted> {
  const scene = await readRenewScene(engine, action, tools, signal)
  const { steps, closing, leftovers } = renewSteps(scene, tools)
  return {
    target: { kind: 'cluster', id: null, name: tools.connection.name },
    follow: { kind: 'steps', run: (each, stop) => takeSteps(steps, closing, each, stop) },
    warnings: [],
    undo: null,
    leftovers,
    action: { ...action, node: scene.old.name },
    commands: commandsOf(scene),
  }
}

/** Throws the same errors as the action. */
export async function renewPreview(
  engine: Engine,
  picture: () => Promise<ClusterState>,
  action: RenewAction,
  tools: ActionTools,
  signal: AbortSignal,
): Promise<PreviewBody> {
  const [scene, state] = await Promise.all([readRenewScene(engine, action, tools, signal), picture()])
  const { old, helper, forTheTime, connected } = scene
  const { name } = old
  const node = state.nodes.get(old.nodeId)
  return {
    subject: name,
    title: `Update the address of ${name}?`,
    intro: `The swarm has ${hostOf(old.told)} on record, but ${name} is now at ${hostOf(old.now)}.`,
    consequences: [
      consequence(
        'busy',
        `${helper.hostname} demotes ${name} and promotes it again.`,
        'This makes Docker record the new address. It takes about a minute, and tasks keep running.',
      ),
      ...(forTheTime
        ? [
            consequence(
              'warn',
              `${helper.hostname} temporarily becomes a manager.`,
              'With two managers, quorum requires both. Do not restart either until this finishes.',
            ),
            consequence(
              'hold',
              `On ${helper.hostname}, traffic to ${old.told} is redirected to ${old.now}.`,
              `This adds one iptables rule, which is removed at the end or automatically after ${detourSeconds / 60} min.`,
            ),
          ]
        : []),
      ...(connected === old.nodeId
        ? [
            consequence(
              'idle',
              'Cluster data is unavailable for a few seconds.',
              `Swarmdeck is connected through ${name}, which cannot report on the swarm while it is a worker.`,
            ),
          ]
        : []),
      ...(node === undefined
        ? []
        : roleEffects(
            { node, nodes: state.nodes, services: state.services, tasks: [...state.tasks.values()] },
            'worker',
          ).filter(({ tone }) => tone === 'warn' || tone === 'bad')),
    ],
    commands: commandsOf(scene),
    confirm: 'Update address',
    destructive: false,
    typedName: null,
    note: 'If this is interrupted, the result shows which nodes are managers.',
  }
}

/** The equivalent manual commands, grouped by node. */
export function commandsOf({ old, helper, forTheTime }: RenewScene): string[] {
  const renewing = [`docker node demote ${old.name}`, `docker node promote ${old.name}`]
  if (!forTheTime) return [`# on ${helper.hostname}`, ...renewing]
  return [
    `# on ${helper.hostname}`,
    `sudo ${detourCommand('open', old)}`,
    `# on ${old.name}`,
    `docker node promote ${helper.hostname}`,
    `# on ${helper.hostname}`,
    ...renewing,
    `# on ${old.name}`,
    `docker node demote ${helper.hostname}`,
    `# on ${helper.hostname}`,
    `sudo ${detourCommand('close', old)}`,
  ]
}

// Docker records a manager's new address when another manager demotes and promotes it. If there is no other
// manager, a worker is promoted temporarily and reaches the first through a redirect from the old address.

/** Docker may reject a role change while it is still committing the previous one. */
const settleMs = 45_000
const everyMs = 1000
/** A new manager must first fetch its certificate and the entire Raft state. */
const roleMs = 120_000

function renewSteps(
  { old, connected, helper, forTheTime }: RenewScene,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
): { readonly steps: readonly Step[]; readonly closing: Closing; readonly leftovers: () => string[] } {
  const { name } = old
  const manager = { id: old.nodeId, hostname: name }
  /** Tracks what to roll back and report if the operation stops midway. */
  const at = { detour: false, raised: false, demoted: false, isWorker: false, renewed: false }

  /** Returns tools that send Docker requests to the given node. */
  const through = (nodeId: string, tools: StepTools): StepTools =>
    nodeId === connected
      ? tools
      : { ...tools, engine: async (signal) => (await nodeHost(nodeId, signal)).engine(signal) }
  const onHelper = async (script: string, signal: AbortSignal): Promise<void> => {
    const shell = await (await nodeHost(helper.id, signal)).shell(signal)
    await shell.must(script, { signal, asRoot: true })
  }

  const detour: Step = {
    title: `Redirect traffic on ${helper.hostname} to the new address of ${name}`,
    async *take(_, signal) {
      yield* []
      at.detour = true
      await onHelper(openDetour(old), signal)
      return { state: 'done', detail: `Traffic to ${old.told} now goes to ${old.now}` }
    },
  }
  const raise: Step = {
    title: `Promote ${helper.hostname}`,
    async *take(tools, signal) {
      at.raised = true
      return yield* become(through(manager.id, tools), helper, 'manager', signal)
    },
  }
  const demote: Step = {
    title: `Demote ${name}`,
    async *take(tools, signal) {
      at.demoted = true
      const outcome = yield* become(through(helper.id, tools), manager, 'worker', signal)
      if (outcome.state !== 'done') return outcome
      // If promoted before it notices the demotion, the node would resume its old Raft membership.
      yield { detail: `Waiting for ${name} to become a worker` }
      const deadline = Date.now() + STALL_TIMEOUT_MS
      while (!signal.aborted) {
        const own = yield* insist(through(manager.id, tools), signal, readStanding)
        if (own?.value.manager === false) {
          at.isWorker = true
          return outcome
        }
        if (Date.now() > deadline) throw stallError(STALL_TIMEOUT_MS, `${name} still acts as a manager`)
        await pause(everyMs, signal)
      }
      return { state: 'stopped' }
    },
  }
  const promote: Step = {
    title: `Promote ${name} again`,
    always: true,
    async *take(tools, signal) {
      if (!at.demoted) return { state: 'skipped', detail: 'It is still a manager' }
      const there = through(helper.id, tools)
      const outcome = yield* become(there, manager, 'manager', signal)
      if (outcome.state !== 'done') return outcome
      at.demoted = false
      const seen = yield* insist(there, signal, (engine, limit) => getNode(engine, manager.id, limit))
      const told = seen?.value.manager?.address ?? ''
      if (!at.isWorker) return { state: 'done', detail: 'It stays a manager, at its old address' }
      if (hostOf(told) !== hostOf(old.now)) {
        throw new AppError('engine.failed', `${name} still advertises ${told} to other managers.`)
      }
      at.renewed = true
      return { state: 'done', detail: `Other managers now use ${told}` }
    },
  }
  const lower: Step = {
    title: `Make ${helper.hostname} a worker again`,
    always: true,
    async *take(tools, signal) {
      if (!at.raised) return { state: 'skipped', detail: 'It is still a worker' }
      if (at.demoted) return { state: 'skipped', detail: 'It is now the only manager, so it was not demoted' }
      const outcome = yield* become(through(manager.id, tools), helper, 'worker', signal)
      if (outcome.state === 'done') at.raised = false
      return outcome
    },
  }
  const close: Step = {
    title: `Remove the redirect on ${helper.hostname}`,
    always: true,
    async *take(_, signal) {
      yield* []
      if (!at.detour) return { state: 'skipped', detail: 'No redirect was added' }
      if (at.raised && !at.renewed)
        return { state: 'skipped', detail: 'The redirect is still needed and will expire automatically' }
      await onHelper(closeDetour(old), signal)
      at.detour = false
      return { state: 'done', detail: 'Removed' }
    },
  }
  return {
    steps: forTheTime ? [detour, raise, demote, promote, lower, close] : [demote, promote],
    leftovers: () => {
      if (at.demoted)
        return [
          `${name} may still be a worker; to fix it, run on ${helper.hostname}: docker node promote ${name}`,
        ]
      return forTheTime && at.raised
        ? [`${helper.hostname} may still be a manager; to fix it, run: docker node demote ${helper.hostname}`]
        : []
    },
    closing: {
      done: () => `New managers will now connect to ${name} at ${old.now}`,
      standing: () =>
        [
          at.demoted
            ? `${name} may be a worker now; run on ${helper.hostname}: docker node promote ${name}`
            : `${name} is a manager${at.renewed ? ' at its new address' : ', still at its old address'}`,
          forTheTime && at.raised ? `${helper.hostname} is a manager too` : '',
        ]
          .filter(Boolean)
          .join('; '),
    },
  }
}

/** Requests a role and waits for it. Retries while the previous change is still being committed. */
async function* become(
  tools: StepTools,
  node: { readonly id: string; readonly hostname: string },
  role: 'manager' | 'worker',
  signal: AbortSignal,
): AsyncGenerator<Glimpse, Outcome> {
  let refusedAt: number | null = null
  for (;;) {
    try {
      // Force it: the earlier steps ensured that another manager exists, and Docker has its own quorum check.
      const asked = yield* insistOnRole(tools, node, role, true, signal)
      if (asked === null) return { state: 'stopped' }
      break
    } catch (error) {
      const mayPass =
        error instanceof AppError &&
        ['engine.failed', 'engine.conflict', 'swarm.quorumAtRisk'].includes(error.code)
      refusedAt ??= Date.now()
      if (!mayPass || Date.now() - refusedAt > settleMs || signal.aborted) throw error
      yield { detail: error.message }
      await pause(everyMs, signal)
    }
  }
  const limit = AbortSignal.timeout(roleMs)
  const ended = yield* watch(tools, AbortSignal.any([signal, limit]), followRole(node.id, role, false))
  if (ended === null && !signal.aborted) {
    throw new AppError('timeout', `${node.hostname} did not become a ${role} within ${roleMs / 1000} s.`, {
      hint: 'Check that the two nodes can reach each other on 2377/tcp, then try again.',
    })
  }
  if (ended === null) return { state: 'stopped' }
  return { state: ended.state === 'converged' ? 'done' : 'superseded', detail: ended.detail }
}
