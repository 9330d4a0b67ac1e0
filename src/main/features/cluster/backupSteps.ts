// The steps of a Raft backup. Docker is stopped as briefly as possible and is always restarted.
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
  /** Unlocks the node after Docker restarts. Empty if autolock is off. */
  readonly key: string
  readonly consent: boolean
}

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
      yield { detail: `Checking ${name}` }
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
        left.managers === 1 ? 'the only manager' : `${left.answering} of ${left.managers} managers stay up`
      return { state: 'done', detail: `${preciseBytes(stateBytes)} to copy; ${staying}` }
    },
  }
  const stop: Step = {
    title: `Stop Docker on ${name}`,
    async *take(_, signal) {
      if (found === null) throw new AppError('internal', 'The node has not been inspected.')
      const { rootDir, service } = found
      yield* down.begin({ rootDir, service, ...changes.copy }, signal)
      wasStopped = true
      return yield* reach('changing', 'Stopped', signal)
    },
  }
  const copy: Step = {
    title: 'Copy the Raft state',
    async *take(_, signal) {
      const outcome = yield* reach('starting', 'Copied', signal)
      copiedAt = new Date().toISOString()
      return outcome
    },
  }
  const start: Step = {
    title: `Restart Docker on ${name}`,
    always: true,
    async *take(_, signal) {
      if (!wasStopped && !down.unsettled) return { state: 'skipped', detail: 'Docker was not stopped' }
      wasStopped = true
      yield* down.settle(signal)
      return { state: 'done', detail: 'Started' }
    },
  }
  const back: Step = {
    title: `Wait for ${name} to rejoin the swarm`,
    always: true,
    async *take(_, signal) {
      if (!wasStopped) return { state: 'skipped', detail: 'Docker was not stopped' }
      const { manager } = yield* untilStanding(leadsOrDemoted(), {
        engine,
        name,
        key: scene.key,
        signal,
        limitMs: backMs,
      })
      isBack = true
      if (!manager)
        return { state: 'done', detail: 'Rejoined as a worker, because it was demoted during the backup' }
      return { state: 'done', detail: scene.autolock ? 'Unlocked and rejoined' : 'Rejoined' }
    },
  }
  const download: Step = {
    title: 'Download and verify the backup',
    async *take(_, signal) {
      const packed = yield* down.follow('packed', signal)
      if (packed.kind === 'running' || packed.status.phase !== 'packed' || found === null) {
        throw packed.kind === 'running' && packed.error !== null
          ? packed.error
          : new AppError('engine.failed', `The backup archive could not be created on ${name}.`)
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
        detail: `${preciseBytes(kept.bytes)}; SHA-256 ${kept.sha256} verified`,
      }
    },
  }
  const tidy: Step = {
    title: `Delete temporary files on ${name}`,
    always: true,
    async *take(_, signal) {
      const isGone = yield* down.close(signal)
      return isGone
        ? { state: 'done', detail: 'Deleted' }
        : { state: 'skipped', detail: 'They are deleted automatically within 15 minutes' }
    },
  }
  // Runs last, after the backup is saved. Needed only with autolock, because unlocking can break overlay networks.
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
          ? `Backed up ${name}`
          : `Backed up ${name}: ${preciseBytes(kept.bytes)} in ${kept.path}`,
      standing: () => {
        const open = down.unsettledInWords ?? overlays.unsettledInWords()
        const copy = kept === null ? 'no backup was saved' : `its backup is in ${kept.path}`
        if (open !== null) return kept === null ? open : `${open}; ${copy}`
        if (!wasStopped) return `No changes were made on ${name}`
        return `Docker on ${name} was restarted, and ${copy}`
      },
    },
  }

  /** Another process may have just stopped a manager. */
  async function others(tools: StepTools, signal: AbortSignal): Promise<Meanwhile> {
    const nodes = await listNodes(await tools.engine(signal), signal)
    return meanwhile(await askedManagers(nodes, node.id, { nodeHost }, signal), node.id)
  }

  /** If the job fails, it has already restarted Docker. */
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

const patienceMs = 10_000

/**
 * Swarm lists a stopped manager as reachable for about 30 s, so this queries each one directly and marks it
 * unreachable if it is down or not participating. A manager that cannot be queried keeps its listed status.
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
