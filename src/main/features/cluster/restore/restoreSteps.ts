// The steps that replace a node's swarm state with a backup. The previous state is saved, and is put back if the
// node does not become the only manager of the restored swarm.
import { AppError } from '#shared/errors.ts'
import type { Backup } from '#shared/model/swarm/swarm.ts'
import { formatPreciseBytes } from '#shared/text/units.ts'
import { pluralize } from '#core/actions/previewText.ts'
import type { StepProgress, StepsSummary, Step } from '#core/actions/steps.ts'
import type { Shell } from '#core/hosts/host.ts'
import type { SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { chooseAdvertiseAddress, hostOf } from '#core/docker/membership/savedSwarmAddresses.ts'
import { inspectWithRetry, stopOnAbort, waitForMembership } from '../engine/restartChecks.ts'
import { findRunningSwarm } from '../raftBackups/findBackupSourceSwarm.ts'
import {
  startNewCluster,
  describeOldAddressFix,
  describeRejoinSteps,
  describeTestRestore,
  waitForLeadership,
  type NewClusterOptions,
} from '../recovery/forceNewClusterHelpers.ts'
import { waitForKeyEncryption } from '../keys/waitForKeyEncryption.ts'
import { RECONNECT_TIMEOUT_MS, DockerRestartJob } from '#core/dockerRestart/dockerRestartJob.ts'
import type { EngineService } from '#core/dockerRestart/dockerServiceCommands.ts'
import { assertFreeSpace, requireDockerService, type RaftNodeInfo } from '#core/dockerRestart/inspectNode.ts'
import { changes } from '../raftState/stateChangeScripts.ts'
import { uploadArchive } from '../raftState/archiveTransfer.ts'
import { adaptState, unpack, measureUnpackedBytes, type AdaptedState } from '../raftState/unpackBackup.ts'
import type { ClusterTools } from '../clusterTools.ts'

export interface RestoreContext {
  readonly backup: Backup
  /** The node's swarm membership before the restore. */
  readonly membership: SwarmMembership
  readonly key: string | null
  /** The address that the node advertises to other nodes. If undefined, it is chosen automatically. */
  readonly advertise: string | undefined
}

interface CheckResult {
  readonly machine: RaftNodeInfo
  readonly service: EngineService
  readonly advertise: string
  /**
   * The name of the connection that reports the original swarm as still running, or null. If set, the restore
   * creates only a test copy.
   */
  readonly runningSwarmSource: string | null
}

const SPARE_BYTES = 32 * 1024 * 1024
/** Long enough for Docker to start on a busy node. */
const START_TIMEOUT_MS = 3 * 60_000

export function restoreSteps(
  { backup, membership, key, advertise: requestedAddress }: RestoreContext,
  tools: Pick<
    ClusterTools,
    | 'connection'
    | 'connectedHost'
    | 'backups'
    | 'backupKeys'
    | 'unlockKeys'
    | 'otherConnections'
    | 'findManagerWithLeader'
  >,
): { readonly steps: readonly Step[]; readonly closing: StepsSummary; readonly leftovers: () => string[] } {
  const { connectedHost, backups } = tools
  const { name } = membership
  const shell = async (signal: AbortSignal): Promise<Shell> => (await connectedHost(signal)).shell(signal)
  const engine = async (signal: AbortSignal) => (await connectedHost(signal)).engine(signal)
  const job = new DockerRestartJob(name, shell, null)
  const previousStateFolder = `swarm.before-restore-${new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '')}`
  let checkResult: CheckResult | null = null
  let adaptedState: AdaptedState | null = null
  /** True while the node's swarm directory holds the backup instead of the previous state. */
  let replaced = false
  let isLeader = false
  const getCheckResult = (): CheckResult => {
    if (checkResult === null) throw new AppError('internal', 'The node has not been inspected.')
    return checkResult
  }

  const check: Step = {
    title: `Check ${name} and the backup`,
    async *run(_, signal) {
      yield { detail: `Checking ${name}` }
      const machine = yield* inspectWithRetry(engine, shell, signal)
      const service = requireDockerService(machine, name)
      yield { detail: 'Reading the backup' }
      const unpackedSize = await measureUnpackedBytes(backups.read(backup.id, signal), signal)
      assertFreeSpace(machine, unpackedSize + backup.bytes + SPARE_BYTES, name)
      const advertise = chooseAdvertiseAddress(requestedAddress, backup.nodeAddress, machine.addresses)
      if (advertise === null) {
        throw new AppError('input.invalid', `No address was found for ${name}.`, {
          field: 'advertiseAddr',
          hint: 'Enter the address that other nodes will use to connect to this node.',
        })
      }
      yield { detail: 'Checking whether the original swarm is still running' }
      const target = { backup, membership, advertise }
      const runningSwarmSource = await findRunningSwarm(target, await engine(signal), tools, signal)
      checkResult = { machine, service, advertise, runningSwarmSource }
      return {
        state: 'done',
        detail: `${formatPreciseBytes(unpackedSize)}; the node will advertise ${advertise}`,
      }
    },
  }
  const send: Step = {
    title: `Upload the backup to ${name} and unpack it`,
    async *run(_, signal) {
      const { machine, advertise } = getCheckResult()
      const target = await job.getWorkDir(machine.rootDir, signal)
      const read = (each: AbortSignal) => backups.read(backup.id, each)
      yield* uploadArchive(target, 'archive', backup, read, { signal, limitMs: RECONNECT_TIMEOUT_MS })
      yield { detail: 'Unpacking' }
      await unpack(target, signal)
      adaptedState = await adaptState(target, { nodeAddresses: machine.addresses, advertise, key }, signal)
      return {
        state: 'done',
        detail: `Checksum verified${adaptedState.locked ? '; unlock key accepted' : ''}`,
      }
    },
  }
  const replace: Step = {
    title: `Stop Docker on ${name} and replace the swarm state`,
    async *run(_, signal) {
      const { machine, service } = getCheckResult()
      yield* job.start({ rootDir: machine.rootDir, service, ...changes.replace(previousStateFolder) }, signal)
      const phaseResult = yield* job.waitForPhase('trying', signal)
      if (phaseResult.kind === 'running') {
        if (phaseResult.error !== null) throw phaseResult.error
        return { state: 'stopped' }
      }
      replaced = true
      if (!machine.member) return { state: 'done', detail: 'The node had no previous swarm data' }
      const facts = { previousFolder: `${machine.rootDir}/${previousStateFolder}` }
      return { state: 'done', detail: `The previous swarm data was moved to ${facts.previousFolder}`, facts }
    },
  }
  const start: Step = {
    title: `Wait for Docker on ${name}`,
    async *run(_, signal) {
      const isUp = ({ state }: SwarmMembership): boolean => state === 'inactive'
      yield* waitForMembership(isUp, { engine, name, key: '', signal, timeoutMs: START_TIMEOUT_MS })
      const detail = 'Docker is running outside the swarm; its swarm data is still on disk'
      return { state: 'done', detail, facts: { isOutsideSwarm: true } }
    },
  }
  const force: Step = {
    title: `Make ${name} the only manager`,
    facts: { newLeader: name },
    async *run(_, signal) {
      // Commit before starting the new cluster. This disables the automatic rollback, which must not run once
      // the node is the leader, even if Swarmdeck exits.
      const committed = yield* job.commit(signal)
      if (committed.kind === 'running') {
        replaced = false
        if (committed.error !== null) throw committed.error
        return { state: 'stopped' }
      }
      yield* startNewCluster(getNewClusterOptions(), signal)
      isLeader = true
      if (adaptedState?.locked === true && key !== null) yield* saveRestoredKey(backup, key, tools)
      return { state: 'done', detail: 'The node is the leader' }
    },
  }
  const list: Step = {
    title: 'Wait for the node and service lists',
    async *run(_, signal) {
      const { others, services, known: raftAddress } = yield* waitForLeadership({ name, engine }, signal)
      const { advertise, runningSwarmSource } = getCheckResult()
      const instructions = describeRejoinSteps(others, {
        known: hostOf(advertise) === backup.nodeAddress,
        expired: adaptedState?.expired === true,
        join: advertise,
      })
      const log =
        runningSwarmSource === null
          ? [...instructions, ...describeOldAddressFix(name, raftAddress, advertise)]
          : describeTestRestore(name, runningSwarmSource)
      yield { detail: 'Nodes and services are available', log }
      return {
        state: 'done',
        detail: `${pluralize(services, 'service')}, ${pluralize(others.length, 'other node')}`,
      }
    },
  }
  const cleanUp: Step = {
    title: 'Clean up',
    always: true,
    async *run(_, signal) {
      const rollbackMessage =
        !isLeader && (replaced || job.isPending) ? yield* rollBack(signal) : 'Nothing was changed'
      if (isLeader && adaptedState?.locked === true)
        yield* waitForKeyEncryption(shell, getCheckResult().machine.rootDir, name, signal)
      const wasDeleted = yield* job.close(signal)
      const files = wasDeleted ? 'Uploaded files deleted' : 'The uploaded files will be deleted automatically'
      return {
        state: 'done',
        detail: isLeader ? files : wasDeleted ? rollbackMessage : `${rollbackMessage}. ${files}`,
      }
    },
  }
  const steps = [check, send, replace, start, force, list, cleanUp]
  return {
    steps: steps.map((step) => ({
      ...step,
      run: (tools, signal) => stopOnAbort(signal, step.run(tools, signal)),
    })),
    leftovers: () => job.leftovers,
    closing: {
      done: () => `Restored the ${backup.connectionName} swarm with ${name} as its leader`,
      describeState: () => {
        if (isLeader) return `${name} is the leader of the restored swarm`
        const pending = job.pendingMessage
        if (pending !== null) return pending
        return replaced ? `${name} has the restored state, but is not the leader` : `${name} is unchanged`
      },
    },
  }

  function getNewClusterOptions(): NewClusterOptions {
    const { advertise } = getCheckResult()
    const { listen, dataPath, locked } = adaptedState ?? {
      listen: '0.0.0.0:2377',
      dataPath: '',
      locked: false,
    }
    return { name, engine, advertise, listen, dataPath, autolock: locked || backup.autolock, outside: true }
  }

  /** Returns a short result message. */
  async function* rollBack(signal: AbortSignal): AsyncGenerator<StepProgress, string> {
    yield { detail: 'Restoring the previous state', log: ['Restoring the previous state'] }
    const { machine, service } = getCheckResult()
    yield* job.rollBack(
      { rootDir: machine.rootDir, service, ...changes.putBack(previousStateFolder) },
      signal,
    )
    replaced = false
    return 'The previous state was restored, and Docker is running'
  }
}

/**
 * Saves the backup's unlock key as the restored swarm's current key. If another connection has the same swarm
 * ID, the original swarm may still need its own key, so this one is saved only as a fallback. A failed save
 * is logged instead of thrown, because the restore has already succeeded.
 */
export async function* saveRestoredKey(
  backup: Pick<Backup, 'id' | 'swarmId'>,
  key: string,
  {
    backupKeys,
    unlockKeys,
    otherConnections,
  }: Pick<ClusterTools, 'backupKeys' | 'unlockKeys' | 'otherConnections'>,
): AsyncGenerator<StepProgress> {
  if (backupKeys.get(backup) === null) return
  try {
    // Save the key with the backup too, now that the restore has proven it correct.
    await backupKeys.save(backup, key)
    const { swarmId } = backup
    if (unlockKeys.current(swarmId) !== null && otherConnections(swarmId).length > 0) {
      await unlockKeys.saveFallback(swarmId, key)
    } else await unlockKeys.save(swarmId, key)
  } catch {
    const detail =
      'The unlock key could not be saved; view it on the Cluster page and store it somewhere safe'
    yield { detail, log: [detail] }
  }
}
