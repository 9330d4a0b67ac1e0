// The steps of a Raft backup. Docker is stopped as briefly as possible and is always restarted.
import { AppError } from '#shared/errors.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import type { StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import type { StepsSummary, StepProgress, Outcome, Step } from '#core/actions/steps.ts'
import type { Shell } from '#core/hosts/host.ts'
import { readMembership } from '#core/docker/membership/swarmMembership.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import { hostOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import { isAvailableManager } from '../../nodes/index.ts'
import { assertCanBackUp, quorumWithout, type RemainingQuorum } from './backupQuorumCheck.ts'
import {
  isActiveManager,
  createRejoinCheck,
  inspectWithRetry,
  stopOnAbort,
  waitForMembership,
  waitForReadyNode,
} from '../engine/restartChecks.ts'
import { createOverlayRepair } from '../restore/overlayRepair.ts'
import { RECONNECT_TIMEOUT_MS, DockerRestartJob } from '#core/dockerRestart/dockerRestartJob.ts'
import type { EngineService } from '#core/dockerRestart/dockerServiceCommands.ts'
import { assertFreeSpace, requireDockerService, type RaftNodeInfo } from '#core/dockerRestart/inspectNode.ts'
import { changes } from '../raftState/stateChangeScripts.ts'
import { downloadArchive, reportProgress } from '../raftState/archiveTransfer.ts'
import type { ClusterTools } from '../clusterTools.ts'
import { createRestartPins } from '../engine/restartPins.ts'

export interface BackupContext {
  readonly node: SwarmNode
  readonly swarmId: string
  readonly autolock: boolean
  /** The unlock key, which is needed after Docker restarts. Empty if autolock is off. */
  readonly key: string
  readonly consent: boolean
}

const ARCHIVE_OVERHEAD_BYTES = 16 * 1024 * 1024
const REJOIN_TIMEOUT_MS = 3 * 60_000

export function backupSteps(
  context: BackupContext,
  {
    connection,
    nodeHost,
    backups,
    backupKeys,
    replicaJournal,
  }: Pick<ClusterTools, 'connection' | 'nodeHost' | 'backups' | 'backupKeys' | 'replicaJournal'>,
): { readonly steps: readonly Step[]; readonly closing: StepsSummary; readonly leftovers: () => string[] } {
  const { node } = context
  const { hostname: name } = node
  const host = (signal: AbortSignal) => nodeHost(node.id, signal)
  const shell = async (signal: AbortSignal): Promise<Shell> => (await host(signal)).shell(signal)
  const engine = async (signal: AbortSignal) => (await host(signal)).engine(signal)
  const pins = createRestartPins(engine, replicaJournal.pins)
  const job = new DockerRestartJob(name, shell, pins.add)
  let nodeInfo: (RaftNodeInfo & { readonly service: EngineService }) | null = null
  let wasStopped = false
  let hasRejoined = false
  let copiedAt = ''
  let saved: Backup | null = null

  const check: Step = {
    title: `Check ${name}`,
    async *run(tools, signal) {
      yield { detail: `Checking ${name}` }
      const machine = yield* inspectWithRetry(engine, shell, signal)
      const service = requireDockerService(machine, name)
      const { rootDir, stateBytes } = machine
      if (stateBytes === null)
        throw new AppError('engine.invalid', `There is no Raft state in ${rootDir} on ${name}.`)
      assertFreeSpace(machine, 2 * stateBytes + ARCHIVE_OVERHEAD_BYTES, name)
      const remaining = await readRemainingQuorum(tools, signal)
      assertCanBackUp(node, remaining, context.consent)
      nodeInfo = { ...machine, service }
      const quorumText =
        remaining.managers === 1
          ? 'the only manager'
          : `${remaining.reachable} of ${remaining.managers} managers will stay up`
      return { state: 'done', detail: `${formatPreciseBytes(stateBytes)} to copy; ${quorumText}` }
    },
  }
  const stop: Step = {
    title: `Stop Docker on ${name}`,
    async *run(_, signal) {
      if (nodeInfo === null) throw new AppError('internal', 'The node has not been inspected.')
      const { rootDir, service } = nodeInfo
      yield* job.start({ rootDir, service, ...changes.copy }, signal)
      wasStopped = true
      return yield* waitForPhase('changing', 'Stopped', signal)
    },
  }
  const copy: Step = {
    title: 'Copy the Raft state',
    async *run(_, signal) {
      const outcome = yield* waitForPhase('starting', 'Copied', signal)
      copiedAt = new Date().toISOString()
      return outcome
    },
  }
  const start: Step = {
    title: `Restart Docker on ${name}`,
    always: true,
    async *run(_, signal) {
      if (!wasStopped && !job.isPending) return { state: 'skipped', detail: 'Docker was not stopped' }
      wasStopped = true
      yield* job.waitForDocker(signal)
      return { state: 'done', detail: 'Started' }
    },
  }
  const rejoin: Step = {
    title: `Wait for ${name} to rejoin the swarm`,
    always: true,
    async *run(_, signal) {
      if (!wasStopped) return { state: 'skipped', detail: 'Docker was not stopped' }
      const { manager } = yield* waitForMembership(createRejoinCheck(), {
        engine,
        name,
        key: context.key,
        signal,
        timeoutMs: REJOIN_TIMEOUT_MS,
      })
      hasRejoined = true
      if (!manager)
        return { state: 'done', detail: 'Rejoined as a worker, because it was demoted during the backup' }
      return {
        state: 'done',
        detail: context.autolock ? 'Unlocked and back in the quorum' : 'Back in the quorum',
      }
    },
  }
  const download: Step = {
    title: 'Download and verify the backup',
    async *run(_, signal) {
      const packed = yield* job.waitForPhase('packed', signal)
      if (packed.kind === 'running' || packed.status.phase !== 'packed' || nodeInfo === null) {
        throw packed.kind === 'running' && packed.error !== null
          ? packed.error
          : new AppError('engine.failed', `The backup archive could not be created on ${name}.`)
      }
      const archive = packed.status
      const workDir = await job.getWorkDir(nodeInfo.rootDir, signal)
      const counter = { done: 0, waiting: '' }
      const metadata = {
        swarmId: context.swarmId,
        connectionName: connection.name,
        node: name,
        nodeAddress: hostOf(node.manager?.address ?? '') || node.address,
        engineVersion: node.engineVersion,
        autolock: context.autolock,
        at: copiedAt,
      }
      const bytes = downloadArchive(workDir, 'archive', archive, {
        counter,
        signal,
        limitMs: RECONNECT_TIMEOUT_MS,
      })
      const pendingSave = backups.add(metadata, bytes, signal)
      saved = yield* reportProgress(
        pendingSave,
        { counter, total: archive.bytes, verb: 'Downloaded' },
        signal,
      )
      if (context.key !== '') await backupKeys.save(saved, context.key)
      return {
        state: 'done',
        detail: `${formatPreciseBytes(saved.bytes)}; SHA-256 ${saved.sha256} verified`,
      }
    },
  }
  const cleanUp: Step = {
    title: `Delete temporary files on ${name}`,
    always: true,
    async *run(_, signal) {
      const wasDeleted = yield* job.close(signal)
      return wasDeleted
        ? { state: 'done', detail: 'Deleted' }
        : { state: 'skipped', detail: 'The files will be deleted automatically within 15 minutes' }
    },
  }
  // Unlocking a manager can break its overlay networks. With autolock, a final step checks and repairs them.
  const overlays = createOverlayRepair({
    name,
    host,
    journal: replicaJournal.pins,
    stopped: () => (wasStopped ? nodeInfo : null),
    mayStop: async (tools, signal) =>
      context.consent || (await readRemainingQuorum(tools, signal)).keepsQuorum,
  })
  // This step comes last, so that a node that stays down does not cost the backup.
  const ready: Step = {
    title: `Wait until ${name} is ready`,
    run: (tools, signal) => waitForReadyNode(tools, node.id, REJOIN_TIMEOUT_MS, signal),
  }
  const steps = [
    check,
    stop,
    copy,
    start,
    rejoin,
    download,
    ...(context.key === '' ? [pins.releaseAfter(cleanUp)] : [cleanUp, pins.releaseAfter(overlays.step)]),
    ready,
  ]
  return {
    steps: steps.map((step) => ({
      ...step,
      run: (tools, signal) => stopOnAbort(signal, step.run(tools, signal)),
    })),
    leftovers: () => [
      ...job.leftovers,
      ...overlays.leftovers(),
      ...(wasStopped && !hasRejoined
        ? [
            context.autolock
              ? `${name} may still be locked; to unlock it, run this command on that node: docker swarm unlock`
              : `${name} has not rejoined the swarm yet; to check its status, run: docker node ls`,
          ]
        : []),
    ],
    closing: {
      done: () =>
        saved === null
          ? `Backed up ${name}`
          : `Backed up ${name}: ${formatPreciseBytes(saved.bytes)} in ${saved.path}`,
      describeState: () => {
        const pending = job.pendingMessage ?? overlays.pendingMessage()
        const copy = saved === null ? 'no backup was saved' : `the backup was saved to ${saved.path}`
        if (pending !== null) return saved === null ? pending : `${pending}; ${copy}`
        if (!wasStopped) return `No changes were made on ${name}`
        return `Docker on ${name} was restarted, and ${copy}`
      },
    },
  }

  /**
   * Queries each manager directly, because the node list takes a while to show that a manager has stopped.
   */
  async function readRemainingQuorum(tools: StepTools, signal: AbortSignal): Promise<RemainingQuorum> {
    const nodes = await listNodes(await tools.engine(signal), signal)
    return quorumWithout(await probeManagers(nodes, node.id, { nodeHost }, signal), node.id)
  }

  /** Waits until the job on the node reaches `phase`. If the job fails, it restarts Docker automatically. */
  async function* waitForPhase(
    phase: 'changing' | 'starting',
    detail: string,
    signal: AbortSignal,
  ): AsyncGenerator<StepProgress, Outcome> {
    const reached = yield* job.waitForPhase(phase, signal)
    if (reached.kind === 'reached') return { state: 'done', detail }
    if (reached.error !== null) throw reached.error
    return { state: 'stopped' }
  }
}

const PROBE_TIMEOUT_MS = 10_000

/**
 * Queries each manager directly, because Swarm still lists a stopped manager as reachable for about 30 s. A
 * manager is marked as unreachable if it is down or not active in the swarm. If a manager cannot be queried,
 * the status from the node list is used.
 */
async function probeManagers(
  nodes: readonly SwarmNode[],
  excludedNodeId: string,
  tools: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<SwarmNode[]> {
  return Promise.all(
    nodes.map(async (node) => {
      const { id, manager } = node
      if (
        id === excludedNodeId ||
        manager === null ||
        !isAvailableManager(node) ||
        (await isParticipating(id, tools, signal))
      )
        return node
      return { ...node, manager: { ...manager, reachability: 'unreachable' as const } }
    }),
  )
}

async function isParticipating(
  id: string,
  { nodeHost }: Pick<ActionTools, 'nodeHost'>,
  signal: AbortSignal,
): Promise<boolean> {
  const deadline = withTimeout(signal, PROBE_TIMEOUT_MS)
  try {
    const host = await nodeHost(id, deadline)
    return isActiveManager(await readMembership(await host.engine(deadline), deadline))
  } catch (error) {
    signal.throwIfAborted()
    return !(error instanceof AppError && error.code === 'docker.notRunning')
  }
}
