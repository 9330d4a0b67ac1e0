// Decides which managers an unlock covers, and which keys they get.
import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import { assertNotRedacted } from '#core/docker/redactSecrets.ts'
import type { SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import type { KnownNode } from '#core/nodeConnections/nodeConnections.ts'
import type { ClusterTools } from '../clusterTools.ts'
import {
  findKeySwarm,
  getKnownSwarm,
  isSameNode,
  readConnected,
  tryReadConnected,
  type ConnectedServer,
} from '../keys/findKeySwarm.ts'

export type UnlockAction = ActionOf<'swarm.unlock'>

export interface UnlockPlan {
  readonly swarmId: string | null
  readonly keys: readonly [string, ...string[]]
  readonly isSavedKey: boolean
  /** The connected manager, if it is locked. */
  readonly connected: ConnectedServer | null
  /** The managers to reach over their node connections. */
  readonly others: readonly KnownNode[]
}

/**
 * Throws AppError `input.invalid` if no key is given or saved. If the plan would cover no manager, throws
 * `engine.conflict`, `swarm.none` or the connection's error.
 */
export async function planUnlock(
  action: UnlockAction,
  tools: ClusterTools,
  signal: AbortSignal,
): Promise<UnlockPlan> {
  const known = action.allManagers === true ? tools.knownManagers() : []
  const server = await (known.length === 0 ? readConnected : tryReadConnected)(tools, signal)
  const connected = server?.membership.state === 'locked' ? server : null
  const swarmId = await findKeySwarm(server, tools, signal)
  // After an edit, the connection may lead to another swarm than the one that these managers belong to.
  const managers = swarmId !== null && swarmId === getKnownSwarm(tools) ? known : []
  const others = managers.filter((each) => connected === null || !isSameNode(each, connected.membership))
  if (server !== null && connected === null && others.length === 0) throw notLockedError(server.membership)
  const saved = swarmId === null ? [] : tools.unlockKeys.all(swarmId)
  const [key, ...olderKeys] = action.key === undefined ? saved : [action.key]
  if (key === undefined) {
    throw new AppError('input.invalid', 'No unlock key is saved for this swarm.', {
      field: 'key',
      hint: 'Enter the key from the output of “docker swarm unlock-key”.',
    })
  }
  assertNotRedacted(key, 'key')
  if (connected === null && others.length === 0)
    throw new AppError('connection.notConnected', `No manager of ${tools.connection.name} can be reached.`)
  return { swarmId, keys: [key, ...olderKeys], isSavedKey: action.key === undefined, connected, others }
}

const notLockedError = ({ name, state }: SwarmMembership): AppError =>
  state === 'inactive'
    ? new AppError('swarm.none', `${name} is not part of a swarm.`)
    : new AppError('engine.conflict', `${name} is not locked.`, { hint: 'There is nothing to unlock.' })
