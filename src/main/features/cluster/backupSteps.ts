// Copying a manager's Raft state, step by step: the engine is down as short as it can be, and runs again whatever happens.
import { AppError } from '../../../shared/errors.ts'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { Backup } from '../../../shared/model/swarm.ts'
import { preciseBytes } from '../../../shared/text/units.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import type { Closing, Glimpse, Outcome, Step } from '../../core/actions/steps.ts'
import type { Shell } from '../../core/hosts/host.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { listNodes } from '../../core/state/read/nodes.ts'
import { hostOf } from '../../core/state/savedAddresses.ts'
import { answers } from '../nodes/index.ts'
import { guardBackup, meanwhile, type Meanwhile } from './backupGuard.ts'
import { leadsOrFollows, leadsOrDemoted, lookedAt, orStopped, untilStanding } from './engineBack.ts'
import { overlaysAgain } from './overlaysAgain.ts'
import { awayMs, EngineDown } from './raftState/engineDown.ts'
import type { EngineService } from './raftState/engineService.ts'
import { roomFor, stoppable, type RaftMachine } from './raftState/look.ts'
import { changes } from './raftState/stateChanges.ts'
import { fetched, whileMoving } from './raftState/transfer.ts'
import type { ClusterTools } from './tools.ts'

export interface BackupScene {
  readonly node: SwarmNode
  readonly swarmId: string
  readonly autolock: boolean
  /** Unlocks the node when its engine is back; empty without autolock. */
  readonly key: string
  readonly consent: boolean
}

/** For its archive's overhead, bytes. */
const spareBytes = 16 * 1024 * 1024
const backMs = 3 * 60_000

export function backupSteps(
  scene: BackupScene,
  {
    connection,
    nodeHost,
    backups,
    backupKeys,
  }: Pick<ClusterTools, 'connection' | 'nodeHost' | 'backups' | 'backupKeys'>,
): { readonly steps: readonly Step[]; readonly closing: Closing; readonly leftovers: () => string[] } {
  const { node } = scene
  const { hostname: name } = node
  const host = (signal: AbortSignal) => nodeHost(node.id, signal)
  const shell = async (signal: AbortSignal): Promise<Shell> => (await host(signal)).shell(signal)
  const engine = async (signal: AbortSignal) => (await host(signal)).engine(signal)
  const down = new EngineDown(name, shell)
  let found: (RaftMachine & { readonly service: EngineService }) | null = null
  let wasStopped = false
  let isBack = false
  let copiedAt = ''
  let kept: Backup | null = null

  const check: Step = {
    title: `Check ${name}`,
    async *take(tools, signal) {
      yield { detail: `Looking at ${name}` }
      const machine = yield* lookedAt(engine, shell, signal)
      const service = stoppable(machine, name)
      const { rootDir, stateBytes } = machine
      if (stateBytes === null)
        throw new AppError('engine.invalid', `There is no Raft state in ${rootDir} on ${name}.`)
      roomFor(machine, 2 * stateBytes + spareBytes, name)
      const left = await others(tools, signal)
      guardBackup(node, left, scene.consent)
      found = { ...machine, service }
      const staying =
        left.managers === 1 ? 'the only manager' : `${left.answering} of ${left.managers} managers stay`
      return { state: 'done', detail: `${preciseBytes(stateBytes)} to copy; ${staying}` }
    },
  }
  const stop: Step = {
    title: `Stop the engine of ${name}`,
    async *take(_, signal) {
      if (found === null) throw new AppError('internal', 'The machine was not looked at.')
      const { rootDir, service } = found
      yield* down.begin({ rootDir, service, ...changes.copy }, signal)
      wasStopped = true
      return yield* reach('changing', 'It is down', signal)
    },
  }
  const copy: Step = {
    title: 'Copy its Raft state',
    async *take(_, signal) {
      const outcome = yield* reach('starting', 'Copied there', signal)
      copiedAt = new Date().toISOString()
      return outcome
    },
  }
  const start: Step = {
    title: `Start the engine of ${name} again`,
    always: true,
    async *take(_, signal) {
      if (!wasStopped && !down.unsettled) return { state: 'skipped', detail: 'It was never stopped' }
      wasStopped = true
      yield* down.settle(signal)
      return { state: 'done', detail: 'It was started' }
    },
  }
  const back: Step = {
    title: `Wait until ${name} is back in the swarm`,
    always: true,
    async *take(_, signal) {
      if (!wasStopped) return { state: 'skipped', detail: 'It never left' }
      const { manager } = yield* untilStanding(leadsOrDemoted(), {
        engine,
        name,
        key: scene.key,
        signal,
        limitMs: backMs,
      })
      isBack = true
      if (!manager) return { state: 'done', detail: 'It was demoted meanwhile, and takes part as a worker' }
      return { state: 'done', detail: scene.autolock ? 'It is unlocked and takes part' : 'It takes part' }
    },
  }
  const download: Step = {
    title: 'Download the copy and check it',
    async *take(_, signal) {
      const packed = yield* down.follow('packed', signal)
      if (packed.kind === 'running' || packed.status.phase !== 'packed' || found === null) {
        throw packed.kind === 'running' && packed.error !== null
          ? packed.error
          : new AppError('engine.failed', `The copy on ${name} could not be packed.`)
      }
      const archive = packed.status
      const place = await down.place(found.rootDir, signal)
      const counter = { done: 0, waiting: '' }
      const facts = {
        swarmId: scene.swarmId,
        connectionName: connection.name,
        node: name,
        nodeAddress: hostOf(node.manager?.address ?? '') || node.address,
        engineVersion: node.engineVersion,
        autolock: scene.autolock,
        at: copiedAt,
      }
      const bytes = fetched(place, 'archive', archive, { counter, signal, limitMs: awayMs })
      const adding = backups.add(facts, bytes, signal)
      kept = yield* whileMoving(adding, { counter, total: archive.bytes, verb: 'Downloaded' }, signal)
      if (scene.key !== '') await backupKeys.keep(kept, scene.key)
      return {
        state: 'done',
        detail: `${preciseBytes(kept.bytes)}; SHA-256 ${kept.sha256}, the same there and here`,
      }
    },
  }
  const tidy: Step = {
    title: `Delete the copy on ${name}`,
    always: true,
    async *take(_, signal) {
      const isGone = yield* down.close(signal)
      return isGone
        ? { state: 'done', detail: 'Nothing is left there' }
        : { state: 'skipped', detail: 'It goes by itself within a quarter of an hour' }
    },
  }
  // Last, when the copy is safe: an engine that was not locked keeps its part in them.
  const overlays = overlaysAgain({
    name,
    host,
    stopped: () => (wasStopped ? found : null),
    mayStop: async (tools, signal) => scene.consent || (await others(tools, signal)).holds,
  })
  const steps = [check, stop, copy, start, back, download, tidy, ...(scene.key === '' ? [] : [overlays.step])]
  return {
    steps: steps.map((step) => ({
      ...step,
      take: (tools, signal) => orStopped(signal, step.take(tools, signal)),
    })),
    leftovers: () => [
      ...down.leftovers,
      ...overlays.leftovers(),
      ...(wasStopped && !isBack
        ? [
            scene.autolock
              ? `${name} may still be locked; to fix it, run there: docker swarm unlock`
              : `${name} has not rejoined the swarm yet; to check it, run: docker node ls`,
          ]
        : []),
    ],
    closing: {
      done: () =>
        kept === null
          ? `${name} was copied`
          : `Backed up ${name}: ${preciseBytes(kept.bytes)} in ${kept.path}`,
      standing: () => {
        const open = down.unsettledInWords ?? overlays.unsettledInWords()
        const copy = kept === null ? 'no backup was kept' : `its backup is in ${kept.path}`
        if (open !== null) return kept === null ? open : `${open}; ${copy}`
        if (!wasStopped) return `Nothing was done on ${name}`
        return `The engine of ${name} was started again, and ${copy}`
      },
    },
  }

  /** Another program may have stopped a manager a moment ago. */
  async function others(tools: StepTools, signal: AbortSignal): Promise<Meanwhile> {
    const nodes = await listNodes(await tools.engine(signal), signal)
    return meanwhile(await askedManagers(nodes, node.id, { nodeHost }, signal), node.id)
  }

  /** The job so far; one that failed has started the engine again. */
  async function* reach(
    until: 'changing' | 'starting',
    detail: string,
    signal: AbortSignal,
  ): AsyncGenerator<Glimpse, Outcome> {
    const reached = yield* down.follow(until, signal)
    if (reached.kind === 'reached') return { state: 'done', detail }
    if (reached.error !== null) throw reached.error
    return { state: 'stopped' }
  }
}

// The managers as they answer themselves. The list of nodes goes on calling one reachable for half a minute after it stopped.

const patienceMs = 10_000

/**
 * The same nodes, with managers whose engine is down or takes no part as unreachable. GET /info on each but `except`, over
 * its own link; one that cannot be asked is believed.
 */
async function askedManagers(
  nodes: readonly SwarmNode[],
  except: string,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<SwarmNode[]> {
  return Promise.all(
    nodes.map(async (node) => {
      const { id, manager } = node
      if (id === except || manager === null || !answers(node) || (await takesPart(id, tools, signal)))
        return node
      return { ...node, manager: { ...manager, reachability: 'unreachable' as const } }
    }),
  )
}

async function takesPart(
  id: string,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<boolean> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(patienceMs)])
  try {
    const host = await nodeHost(id, limit)
    return leadsOrFollows(await readStanding(await host.engine(limit), limit))
  } catch (error) {
    signal.throwIfAborted()
    return !(error instanceof AppError && error.code === 'docker.notRunning')
  }
}
