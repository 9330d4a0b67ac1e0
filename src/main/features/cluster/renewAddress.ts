// Gets a manager's present address into the Raft state, after a restore on another machine has left the old one there.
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

/** Nothing is changed before the first step. Errors: those of `readRenewScene`. */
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

/** Errors: as the action itself. */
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
    title: `Renew the address of ${name}?`,
    intro: `Other managers are told ${hostOf(old.told)}; ${name} is at ${hostOf(old.now)}.`,
    consequences: [
      consequence(
        'busy',
        `${helper.hostname} demotes ${name} and promotes it again.`,
        'That is how Docker takes in a new address. Tasks go on meanwhile; it takes about a minute.',
      ),
      ...(forTheTime
        ? [
            consequence(
              'warn',
              `${helper.hostname} is a manager for that time.`,
              'While there are two, the swarm needs both: neither should be restarted before it is done.',
            ),
            consequence(
              'hold',
              `On ${helper.hostname}, what goes to ${old.told} is led to ${old.now}.`,
              `One iptables rule. It is taken back at the end, and by itself after ${detourSeconds / 60} min.`,
            ),
          ]
        : []),
      ...(connected === old.nodeId
        ? [
            consequence(
              'idle',
              'These pages show nothing for some seconds.',
              `The connection leads to ${name}, which tells nothing of the swarm while it is a worker.`,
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
    confirm: 'Renew address',
    destructive: false,
    typedName: null,
    note: 'Where it stops in the middle, it says who is a manager.',
  }
}

/** What a reader would type, machine by machine. Pure. */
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

// A manager gets its present address into the Raft state by being demoted and promoted by another one. Where there is no
// other, a worker is one for that time; it finds the manager by a detour from the old address.

/** A change of roles may still be written down when the next is asked for; milliseconds. */
const settleMs = 45_000
const everyMs = 1000
/** A new manager fetches its certificate and the whole state first; milliseconds. */
const roleMs = 120_000

function renewSteps(
  { old, connected, helper, forTheTime }: RenewScene,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
): { readonly steps: readonly Step[]; readonly closing: Closing; readonly leftovers: () => string[] } {
  const { name } = old
  const manager = { id: old.nodeId, hostname: name }
  /** How far it is: whoever stops in the middle is told, and what can be put back is. */
  const at = { detour: false, raised: false, demoted: false, isWorker: false, renewed: false }

  /** The same tools, speaking with that node's engine. */
  const through = (nodeId: string, tools: StepTools): StepTools =>
    nodeId === connected
      ? tools
      : { ...tools, engine: async (signal) => (await nodeHost(nodeId, signal)).engine(signal) }
  const onHelper = async (script: string, signal: AbortSignal): Promise<void> => {
    const shell = await (await nodeHost(helper.id, signal)).shell(signal)
    await shell.must(script, { signal, asRoot: true })
  }

  const detour: Step = {
    title: `Lead ${helper.hostname} from the old address to ${name}`,
    async *take(_, signal) {
      yield* []
      at.detour = true
      await onHelper(openDetour(old), signal)
      return { state: 'done', detail: `What it sends to ${old.told} arrives at ${old.now}` }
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
      // Until it knows so itself, it would take up its old part instead of a new one.
      yield { detail: `Waiting until ${name} knows` }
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
      if (!at.demoted) return { state: 'skipped', detail: 'It is a manager as before' }
      const there = through(helper.id, tools)
      const outcome = yield* become(there, manager, 'manager', signal)
      if (outcome.state !== 'done') return outcome
      at.demoted = false
      const seen = yield* insist(there, signal, (engine, limit) => getNode(engine, manager.id, limit))
      const told = seen?.value.manager?.address ?? ''
      if (!at.isWorker) return { state: 'done', detail: 'It stays a manager, at its old address' }
      if (hostOf(told) !== hostOf(old.now)) {
        throw new AppError('engine.failed', `${name} still tells other managers ${told}.`)
      }
      at.renewed = true
      return { state: 'done', detail: `Other managers are told ${told} from now on` }
    },
  }
  const lower: Step = {
    title: `Make ${helper.hostname} a worker again`,
    always: true,
    async *take(tools, signal) {
      if (!at.raised) return { state: 'skipped', detail: 'It is a worker as before' }
      if (at.demoted) return { state: 'skipped', detail: 'It is the only manager now, and stays one' }
      const outcome = yield* become(through(manager.id, tools), helper, 'worker', signal)
      if (outcome.state === 'done') at.raised = false
      return outcome
    },
  }
  const close: Step = {
    title: `End the detour on ${helper.hostname}`,
    always: true,
    async *take(_, signal) {
      yield* []
      if (!at.detour) return { state: 'skipped', detail: 'There was none' }
      if (at.raised && !at.renewed) return { state: 'skipped', detail: 'It is needed yet; it ends by itself' }
      await onHelper(closeDetour(old), signal)
      at.detour = false
      return { state: 'done', detail: 'Nothing of it is left' }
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
      done: () => `Managers that join are sent to ${name} at ${old.now}`,
      standing: () =>
        [
          at.demoted
            ? `${name} may be a worker now; on ${helper.hostname}: docker node promote ${name}`
            : `${name} is a manager${at.renewed ? ' at its present address' : ', at its old address as before'}`,
          forTheTime && at.raised ? `${helper.hostname} is a manager too` : '',
        ]
          .filter(Boolean)
          .join('; '),
    },
  }
}

/** Asks for the role and waits for it; asks again while the change before is still being written down. */
async function* become(
  tools: StepTools,
  node: { readonly id: string; readonly hostname: string },
  role: 'manager' | 'worker',
  signal: AbortSignal,
): AsyncGenerator<Glimpse, Outcome> {
  let refusedAt: number | null = null
  for (;;) {
    try {
      // Forced: that another one counts is what the steps before have seen to; the engine has its own guard.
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
      hint: 'Check that the two machines reach each other on 2377/tcp, then try again.',
    })
  }
  if (ended === null) return { state: 'stopped' }
  return { state: ended.state === 'converged' ? 'done' : 'superseded', detail: ended.detail }
}
