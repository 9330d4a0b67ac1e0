// Checks whether `docker swarm init --force-new-cluster` can be run on a manager, and whether the manager's
// node key must be decrypted first.
import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import type { Engine } from '#core/docker/engine.ts'
import { inspectRaftNode, type RaftNodeInfo } from '#core/dockerRestart/inspectNode.ts'
import { readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { readDockerRootDir } from '#core/docker/readDockerRootDir.ts'
import { assertNotRedacted } from '#core/docker/redactSecrets.ts'
import type { ClusterTools } from '../clusterTools.ts'
import { findKeySwarm, type KeySwarmTools } from '../keys/findKeySwarm.ts'
import { runWithTimeout } from '#shared/util/withTimeout.ts'

export type ForceNewAction = ActionOf<'swarm.forceNew'>

export interface SurvivingManager {
  readonly membership: SwarmMembership
  readonly machine: RaftNodeInfo
  /** The unlock key. Null if autolock is off. */
  readonly key: string | null
  /** True if Docker must first restart outside the swarm, because the node certificate has expired. */
  readonly outside: boolean
}

/** A swarm with a leader responds immediately. Without a leader, the request takes up to 20 s to fail. */
const QUORUM_TIMEOUT_MS = 8000

/**
 * Checks that a new cluster can be forced on this node, and throws if not. The node must be a manager that
 * Swarmdeck can inspect as root, and the swarm must have no leader. With autolock, the unlock key is
 * required.
 */
export async function readSurvivor(
  engine: Engine,
  action: ForceNewAction,
  tools: KeySwarmTools & Pick<ClusterTools, 'findManagerWithLeader'>,
  signal: AbortSignal,
): Promise<SurvivingManager> {
  const { connectedHost, findManagerWithLeader, unlockKeys } = tools
  if (action.key !== undefined) assertNotRedacted(action.key, 'key')
  const membership = await readMembership(engine, signal)
  const { name, state, manager } = membership
  if (state === 'inactive') throw new AppError('swarm.none', `${name} is not part of a swarm.`)
  // A node with an expired certificate does not report its role, so the role is read from disk below.
  const mayBeManager = manager || state === 'locked' || state === 'error'
  if (!mayBeManager) throw notManagerError(name)
  const [swarmHasLeader, managerWithLeader] = await Promise.all([
    hasLeader(engine, membership, signal),
    findManagerWithLeader(engine, signal),
  ])
  if (swarmHasLeader) {
    throw new AppError(
      'engine.conflict',
      'The swarm has a leader, so there is no need to force a new cluster.',
      {
        hint: 'Forcing a new cluster would needlessly remove the other managers.',
      },
    )
  }
  if (managerWithLeader !== null) {
    throw new AppError(
      'engine.conflict',
      `${managerWithLeader} reports that the swarm has a leader, but ${name} cannot reach that leader.`,
      {
        hint: `Forcing a new cluster on ${name} would split the swarm in two. Instead, unlock ${name}, fix its connection to the other managers, or have it leave and rejoin.`,
      },
    )
  }
  const machine = await inspectDisk(engine, connectedHost, signal)
  if (state === 'error' && !manager && !machine.expired) throw notManagerError(name)
  // With an expired certificate, a manager keeps working but cannot rejoin after Docker restarts. So if a
  // restart is needed, Docker must start outside the swarm. A restart is needed if the manager has already
  // dropped out, or to decrypt its node key (autolock).
  const outside = machine.expired && (!manager || machine.locked)
  if (!machine.locked) return { membership, machine, key: null, outside }
  const swarmId = await findKeySwarm({ engine, membership }, tools, signal)
  const key = action.key ?? (swarmId === null ? null : unlockKeys.current(swarmId))
  if (key === null) {
    throw new AppError('input.invalid', 'The unlock key is required because autolock is on.', {
      field: 'key',
      hint: 'Enter the key that you saved from “docker swarm unlock-key”. The key cannot be retrieved without quorum.',
    })
  }
  return { membership, machine, key, outside }
}

const notManagerError = (name: string): AppError =>
  new AppError('swarm.notManager', `${name} is not a manager, so it does not have the swarm state.`, {
    hint: 'Connect to a node that was a manager, or restore a backup.',
  })

async function hasLeader(
  engine: Engine,
  { error, state }: SwarmMembership,
  signal: AbortSignal,
): Promise<boolean> {
  if (state !== 'active' || error !== '') return false
  try {
    const list = (deadline: AbortSignal) => listNodes(engine, deadline)
    return (await runWithTimeout(signal, QUORUM_TIMEOUT_MS, list, () => null)) !== null
  } catch (failure) {
    if (failure instanceof AppError && failure.code === 'swarm.noQuorum') return false
    throw failure
  }
}

/**
 * Reads the autolock status from disk, because the API cannot report it without a leader. Throws if the disk
 * is unreadable. Assuming that autolock is off would be unsafe: forcing a new cluster with an encrypted node
 * key removes the node from the swarm and can erase its swarm state.
 */
async function inspectDisk(
  engine: Engine,
  connectedHost: ActionTools['connectedHost'],
  signal: AbortSignal,
): Promise<RaftNodeInfo> {
  try {
    const shell = await (await connectedHost(signal)).shell(signal)
    return await inspectRaftNode(shell, await readDockerRootDir(engine, signal), signal)
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof AppError) || !/^(?:host|ssh|nodeLink)\./.test(error.code)) throw error
    throw new AppError(
      error.code,
      `${error.message} Swarmdeck therefore cannot check whether autolock is on. With autolock on, forcing a new cluster could destroy this manager’s swarm state.`,
      {
        hint: `${error.hint} If you are certain that autolock is off, run docker swarm init --force-new-cluster on the node.`,
        cause: error,
      },
    )
  }
}
