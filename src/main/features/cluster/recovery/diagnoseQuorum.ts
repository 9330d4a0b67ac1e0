// Assesses a swarm that may have lost quorum by querying each manager directly. It does not need a leader.
import { byName } from '#shared/text/naturalSort.ts'
import { AppError, assertNever } from '#shared/errors.ts'
import { majority } from '#shared/swarm/majority.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { Backup, ManagerDiagnosis, Recovery } from '#shared/model/swarm/swarm.ts'
import { withTimeout, runWithTimeout } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import type { NodeConnections } from '#core/nodeConnections/nodeConnections.ts'
import { toAppError } from '#core/docker/toAppError.ts'
import { hostOf, withPort } from '#core/docker/membership/savedSwarmAddresses.ts'
import { isRaftStateDamaged } from '#core/state/damagedRaftState.ts'
import { describeExpiredCertificate } from '#core/state/expiredCertificate.ts'
import { readMembership, type SwarmMembership } from '#core/docker/membership/swarmMembership.ts'
import { listNodes } from '#core/state/read/nodes.ts'
import type { ClusterTools } from '../clusterTools.ts'
import { type ProbedManager, isUp, type ConnectedNodeState } from './recoveryContext.ts'
import { recoverySteps } from './recoverySteps.ts'
import { isInconclusiveAuthFailure } from '#core/jobs/retryPolicy.ts'

export interface RecoveryDeps {
  readonly connection: { readonly id: string; readonly name: string }
  readonly engine: Engine
  readonly nodeConnections: Pick<NodeConnections, 'host' | 'known'>
  readonly unlockKeys: Pick<ClusterTools['unlockKeys'], 'lastSwarm'>
  readonly backups: Pick<ClusterTools['backups'], 'list'>
}

/** This timeout can be short, because a swarm that has a leader responds immediately. */
const QUORUM_TIMEOUT_MS = 8000

/**
 * Queries the connected node, then all other managers in parallel. Throws AppError `link.lost`
 * or `docker.*` if the connected node fails. Errors from other managers are returned in the result instead.
 */
export async function readRecovery(deps: RecoveryDeps, signal: AbortSignal): Promise<Recovery> {
  const { connection, engine, nodeConnections, unlockKeys } = deps
  const membership = await readMembership(engine, signal)
  const swarmId = membership.swarmId ?? unlockKeys.lastSwarm(connection.id) ?? ''
  const nodes = await listNodesIfQuorum(engine, membership, signal)
  const others =
    nodes === null
      ? lastKnownManagers(membership, nodeConnections.known(connection.id))
      : listOtherManagers(nodes, membership)
  const probedManagers = await Promise.all(
    others.map((each) => probeManager(nodeConnections, connection.id, each, swarmId, signal)),
  )
  const lastKnownNode = nodeConnections.known(connection.id).find((each) => isSelf(each, membership))
  const connectedState = getConnectedNodeState(membership, lastKnownNode)
  const managers = [
    ...(connectedState === 'outside'
      ? []
      : [describeConnectedManager(membership, lastKnownNode?.nodeId ?? '', connectedState, nodes !== null)]),
    ...probedManagers,
  ]
  const backup = await findNewestBackup(deps, swarmId)
  const address = addressOf(membership)
  return {
    swarmId,
    quorum: nodes !== null,
    managers: managers.map(toPublicStatus),
    needed: majority(managers.length),
    up: managers.filter(isUp).length,
    steps: recoverySteps({
      quorum: nodes !== null,
      connected: connectedState,
      name: membership.name,
      address,
      managers,
      downNodes: (nodes ?? []).filter(({ state, manager }) => state !== 'ready' && manager === null),
      backup,
    }),
    asOf: new Date().toISOString(),
  }
}

/**
 * Returns the name of another manager that reports a leader, or null. A locked or partitioned node cannot
 * tell whether the swarm still has a leader, and forcing a new cluster while a leader exists would split the
 * swarm in two.
 */
export async function findManagerWithLeader(
  { connection, engine, nodeConnections, unlockKeys }: Omit<RecoveryDeps, 'backups'>,
  signal: AbortSignal,
): Promise<string | null> {
  const membership = await readMembership(engine, signal)
  const swarmId = membership.swarmId ?? unlockKeys.lastSwarm(connection.id) ?? ''
  const probedManagers = await Promise.all(
    lastKnownManagers(membership, nodeConnections.known(connection.id)).map((each) =>
      probeManager(nodeConnections, connection.id, each, swarmId, signal),
    ),
  )
  return probedManagers.find(({ seesLeader }) => seesLeader)?.name ?? null
}

const toPublicStatus = ({
  nodeId,
  name,
  address,
  state,
  detail,
  error,
}: ProbedManager): ManagerDiagnosis => ({
  nodeId,
  name,
  address,
  state,
  detail,
  error,
})

/** Returns null if there is no leader or the node is not a manager. */
async function listNodesIfQuorum(
  engine: Engine,
  { manager, state, error }: SwarmMembership,
  signal: AbortSignal,
): Promise<SwarmNode[] | null> {
  if (!manager || state !== 'active' || error !== '') return null
  try {
    const list = (deadline: AbortSignal) => listNodes(engine, deadline)
    const nodes = await runWithTimeout(signal, QUORUM_TIMEOUT_MS, list, () => null)
    return nodes !== null && hasMajority(nodes) ? nodes : null
  } catch (listError) {
    if (listError instanceof AppError && listError.code.startsWith('swarm.')) return null
    throw listError
  }
}

/**
 * Checks for quorum by counting the available managers in the node list. A response from the leader is not
 * enough proof, because a leader keeps responding for a few seconds after the quorum is lost.
 */
function hasMajority(nodes: readonly SwarmNode[]): boolean {
  const managers = nodes.filter(({ manager }) => manager !== null)
  const unreachable = managers.filter(({ manager }) => manager?.reachability === 'unreachable').length
  return managers.length - unreachable >= majority(managers.length)
}

type KnownNodeEntry = ReturnType<NodeConnections['known']>[number]
const addressOf = ({ nodeId, nodeAddress, managers }: SwarmMembership): string =>
  managers.find((each) => each.nodeId === nodeId && nodeId !== null)?.address ?? withPort(nodeAddress)

/**
 * Whether this entry is the connected node. A locked or failed node reports no ID, so in that case the
 * addresses are compared instead.
 */
const isSelf = (each: KnownNodeEntry, { nodeId, nodeAddress }: SwarmMembership): boolean =>
  nodeId === null ? nodeAddress !== '' && each.address === nodeAddress : each.nodeId === nodeId

const listOtherManagers = (nodes: readonly SwarmNode[], { nodeId }: SwarmMembership): ManagerRef[] =>
  nodes.flatMap(({ id, hostname, manager, address }) =>
    manager === null || id === nodeId
      ? []
      : [{ nodeId: id, name: hostname, address: manager.address || withPort(address) }],
  )

/** Combines the managers that Docker reports with those previously seen on this connection. */
function lastKnownManagers(membership: SwarmMembership, knownNodes: readonly KnownNodeEntry[]): ManagerRef[] {
  const names = new Map(knownNodes.map(({ nodeId, hostname }) => [nodeId, hostname]))
  const managersById = new Map<string, ManagerRef>()
  for (const each of knownNodes) {
    if (!each.manager || isSelf(each, membership)) continue
    managersById.set(each.nodeId, {
      nodeId: each.nodeId,
      name: each.hostname,
      address: withPort(each.address),
    })
  }
  for (const { nodeId, address } of membership.managers) {
    const isConnectedNode = nodeId === membership.nodeId || hostOf(address) === membership.nodeAddress
    if (isConnectedNode || nodeId === '') continue
    managersById.set(nodeId, { nodeId, name: names.get(nodeId) ?? hostOf(address), address })
  }
  return [...managersById.values()].sort((one, other) => byName(one.name, other.name))
}

function getConnectedNodeState(
  { state, manager, error }: SwarmMembership,
  lastKnownNode: KnownNodeEntry | undefined,
): ConnectedNodeState {
  if (state === 'locked') return 'locked'
  if (isRaftStateDamaged(error)) return 'broken'
  if (manager) return 'manager'
  // If the role was never recorded, assume that a node with an expired certificate was a manager. The role is
  // verified before a new cluster is forced.
  const wasManager = lastKnownNode?.manager ?? describeExpiredCertificate(error) !== null
  return (state === 'error' || state === 'pending') && wasManager ? 'broken' : 'outside'
}

function describeConnectedManager(
  membership: SwarmMembership,
  lastKnownId: string,
  connectedState: Exclude<ConnectedNodeState, 'outside'>,
  quorum: boolean,
): ProbedManager {
  const identity = {
    nodeId: membership.nodeId ?? lastKnownId,
    name: membership.name,
    address: addressOf(membership),
    error: null,
    seesLeader: false,
  }
  switch (connectedState) {
    case 'locked':
      return { ...identity, state: 'locked', detail: 'Connected; waiting for the unlock key' }
    case 'broken':
      return { ...identity, ...describeInactiveManager(membership.error) }
    case 'manager':
      return {
        ...identity,
        state: 'connected',
        detail: quorum ? 'Running and in contact with the leader' : 'Running and waiting for quorum',
      }
    default:
      return assertNever(connectedState)
  }
}

/**
 * Finds the swarm's newest backup. If the swarm ID is unknown, backups are matched by connection name. Read
 * errors are ignored, because they must not block recovery.
 */
async function findNewestBackup(
  { backups, connection }: RecoveryDeps,
  swarmId: string,
): Promise<Backup | null> {
  const all = await backups.list().catch(() => [])
  return (
    all.find((each) =>
      swarmId === '' ? each.connectionName === connection.name : each.swarmId === swarmId,
    ) ?? null
  )
}

export interface ManagerRef {
  readonly nodeId: string
  readonly name: string
  /** `host:2377`, or empty if unknown. */
  readonly address: string
}

/** Long enough to try several routes to the manager, one after another. */
const CONNECT_TIMEOUT_MS = 15_000
/**
 * A manager that exceeds this timeout is still reported as running, because Docker can take up to 20 s to
 * respond while it looks for a leader.
 */
const RESPONSE_TIMEOUT_MS = 5000

/** Checks a manager's host, Docker daemon and swarm state. Throws only if the signal aborts. */
export async function probeManager(
  links: Pick<NodeConnections, 'host'>,
  connectionId: string,
  manager: ManagerRef,
  swarmId: string,
  signal: AbortSignal,
): Promise<ProbedManager> {
  const deadline = withTimeout(signal, CONNECT_TIMEOUT_MS)
  try {
    // This check runs every few seconds, so it must not keep retrying credentials that the node has rejected.
    const host = await links.host(connectionId, manager.nodeId, deadline)
    const engine = await host.engine(deadline)
    return { ...manager, ...(await readManagerStatus(engine, swarmId, deadline)) }
  } catch (error) {
    if (signal.aborted) throw error
    const appError = deadline.aborted
      ? new AppError('timeout', `${manager.name} did not respond within ${CONNECT_TIMEOUT_MS / 1000} s.`, {
          cause: error,
        })
      : toAppError(error, `Connecting to ${manager.name}`)
    return { ...manager, ...inferStateFromError(appError), error: appError.toData(), seesLeader: false }
  }
}

type ProbeResult = Pick<ProbedManager, 'state' | 'detail' | 'error' | 'seesLeader'>

async function readManagerStatus(
  engine: Parameters<typeof readMembership>[0],
  swarmId: string,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const read = (deadline: AbortSignal) => readMembership(engine, deadline)
  const membership = await runWithTimeout(signal, RESPONSE_TIMEOUT_MS, read, () => null)
  if (membership !== null) return toProbeResult(membership, swarmId)
  return { state: 'running', detail: 'Running and looking for a leader', error: null, seesLeader: false }
}

/** @param swarmId the expected swarm ID, or empty if unknown */
export function toProbeResult(membership: SwarmMembership, swarmId: string): ProbeResult {
  const { state, manager, error } = membership
  const defaults = { error: null, seesLeader: false }
  if (membership.swarmId !== null && swarmId !== '' && membership.swarmId !== swarmId) {
    return { ...defaults, state: 'otherSwarm', detail: 'In a different swarm' }
  }
  if (state === 'locked')
    return { ...defaults, state: 'locked', detail: 'Docker is waiting for the unlock key' }
  if (state === 'inactive') return { ...defaults, state: 'otherSwarm', detail: 'No longer in a swarm' }
  if (manager) {
    const seesLeader = state === 'active' && error === ''
    return {
      ...defaults,
      seesLeader,
      state: 'running',
      detail: seesLeader ? 'Running and in contact with the leader' : 'Running and waiting for quorum',
    }
  }
  if (state === 'active') return { ...defaults, state: 'otherSwarm', detail: 'Now a worker, not a manager' }
  return { ...defaults, ...describeInactiveManager(error) }
}

/** Describes a node that responds but has dropped out of its swarm. `error` is Docker's message and may be empty. */
export function describeInactiveManager(error: string): Pick<ProbedManager, 'state' | 'detail'> {
  const expired = describeExpiredCertificate(error)
  if (expired !== null) return { state: 'expired', detail: expired }
  if (isRaftStateDamaged(error))
    return { state: 'damaged', detail: `Docker cannot read the Raft state: ${error}` }
  return {
    state: 'partDown',
    detail: `Docker is running, but this node has dropped out of the swarm${error === '' ? '' : `: ${error}`}`,
  }
}

const unreachableCodes: ReadonlySet<string> = new Set([
  'ssh.unreachable',
  'ssh.jumpFailed',
  'docker.unreachable',
  'timeout',
  'link.lost',
])

/** Infers a manager's state from a connection error. */
export function inferStateFromError(error: AppError): Pick<ProbedManager, 'state' | 'detail'> {
  const { code, message, details } = error
  if (unreachableCodes.has(code)) return { state: 'unreachable', detail: 'The node is not responding' }
  if (code === 'ssh.authFailed' && !isInconclusiveAuthFailure(error)) {
    return {
      state: 'loginRefused',
      detail: `The node rejected the login: ${stripPeriod(message)}`,
    }
  }
  if (code === 'docker.notRunning' || code === 'docker.notFound') {
    return { state: 'engineDown', detail: 'The node is reachable, but Docker is not responding' }
  }
  if (code === 'nodeLink.otherMachine') {
    // This error usually means that a different machine responded. But a locked or failed node reports no ID,
    // so it looks like a different machine too.
    if (details?.['state'] === 'locked') {
      return { state: 'locked', detail: 'A manager at this address is waiting for the unlock key' }
    }
    if (details?.['state'] === 'error') {
      const reason = details['error']
      if (typeof reason === 'string' && isRaftStateDamaged(reason)) return describeInactiveManager(reason)
      return {
        state: 'partDown',
        detail: 'Docker is running at this address, but has dropped out of its swarm',
      }
    }
    return { state: 'otherSwarm', detail: stripPeriod(message) }
  }
  if (code === 'nodeLink.none' || code === 'engine.notFound') {
    return { state: 'unknown', detail: 'Swarmdeck has no connection to this node' }
  }
  return { state: 'unknown', detail: `The node could not be checked: ${stripPeriod(message)}` }
}

const stripPeriod = (message: string): string => message.replace(/\.$/, '')
