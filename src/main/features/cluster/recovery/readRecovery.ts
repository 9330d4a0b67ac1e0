// Assesses a swarm that may have lost quorum by querying each manager directly. It does not need a leader.
import { byName } from '../../../../shared/text/byName.ts'
import { AppError, assertNever } from '../../../../shared/errors.ts'
import { majority } from '../../../../shared/swarm/majority.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { Backup, ManagerOutlook, Recovery } from '../../../../shared/model/swarm.ts'
import { isUndecided } from '../../../core/docker/backoff.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { NodeLinks } from '../../../core/nodeLinks/nodeLinks.ts'
import { toAppError } from '../../../core/docker/toAppError.ts'
import { expiredInWords } from '../../../core/state/expiredCertificate.ts'
import { readStanding, type Standing } from '../../../core/docker/membership.ts'
import { listNodes } from '../../../core/state/read/nodes.ts'
import type { ClusterTools } from '../tools.ts'
import { type SeenManager, isUp, type Connected } from './recoveryScene.ts'
import { recoverySteps } from './recoverySteps.ts'

export interface RecoveryParts {
  readonly connection: { readonly id: string; readonly name: string }
  readonly engine: Engine
  readonly nodeLinks: Pick<NodeLinks, 'hostUnlessRefused' | 'known'>
  readonly unlockKeys: Pick<ClusterTools['unlockKeys'], 'lastSwarm'>
  readonly backups: Pick<ClusterTools['backups'], 'list'>
}

/** A swarm with a leader responds immediately. */
const quorumMs = 8000

/**
 * Queries the connected node, then all other managers in parallel. Throws `link.lost` or `docker.*` only for the
 * connected node. Errors from other managers are part of the result.
 */
export async function readRecovery(parts: RecoveryParts, signal: AbortSignal): Promise<Recovery> {
  const { connection, engine, nodeLinks, unlockKeys } = parts
  const standing = await readStanding(engine, signal)
  const swarmId = standing.swarmId ?? unlockKeys.lastSwarm(connection.id) ?? ''
  const nodes = await nodesOf(engine, standing, signal)
  const others =
    nodes === null ? lastKnown(standing, nodeLinks.known(connection.id)) : managersAmong(nodes, standing)
  const asked = await Promise.all(
    others.map((each) => askManager(nodeLinks, connection.id, each, swarmId, signal)),
  )
  const seen = nodeLinks.known(connection.id).find((each) => isSelf(each, standing))
  const here = connectedAs(standing, seen)
  const managers = [
    ...(here === 'outside' ? [] : [self(standing, seen?.nodeId ?? '', here, nodes !== null)]),
    ...asked,
  ]
  const backup = await newestBackup(parts, swarmId)
  const address = addressOf(standing)
  return {
    swarmId,
    quorum: nodes !== null,
    managers: managers.map(outlookOnly),
    needed: majority(managers.length),
    up: managers.filter(isUp).length,
    steps: recoverySteps({
      quorum: nodes !== null,
      connected: here,
      name: standing.name,
      address,
      managers,
      away: (nodes ?? []).filter(({ state, manager }) => state !== 'ready' && manager === null),
      backup,
    }),
    asOf: new Date().toISOString(),
  }
}

/**
 * Returns the name of another manager that reports a leader, or null. A locked or partitioned node cannot know
 * this itself, and forcing a new cluster on it would split the swarm in two.
 */
export async function seesLeader(
  { connection, engine, nodeLinks, unlockKeys }: Omit<RecoveryParts, 'backups'>,
  signal: AbortSignal,
): Promise<string | null> {
  const standing = await readStanding(engine, signal)
  const swarmId = standing.swarmId ?? unlockKeys.lastSwarm(connection.id) ?? ''
  const asked = await Promise.all(
    lastKnown(standing, nodeLinks.known(connection.id)).map((each) =>
      askManager(nodeLinks, connection.id, each, swarmId, signal),
    ),
  )
  return asked.find(({ leads }) => leads)?.name ?? null
}

const outlookOnly = ({ nodeId, name, address, state, detail, error }: SeenManager): ManagerOutlook => ({
  nodeId,
  name,
  address,
  state,
  detail,
  error,
})

/** Returns null if there is no leader or the node is not a manager. */
async function nodesOf(
  engine: Engine,
  { manager, state, error }: Standing,
  signal: AbortSignal,
): Promise<SwarmNode[] | null> {
  if (!manager || state !== 'active' || error !== '') return null
  const limit = AbortSignal.timeout(quorumMs)
  try {
    const nodes = await listNodes(engine, AbortSignal.any([signal, limit]))
    return hasMajority(nodes) ? nodes : null
  } catch (failure) {
    if (limit.aborted || (failure instanceof AppError && failure.code.startsWith('swarm.'))) return null
    throw failure
  }
}

/** A leader that has just lost quorum keeps responding for a few seconds, but already lists who is unreachable. */
function hasMajority(nodes: readonly SwarmNode[]): boolean {
  const managers = nodes.filter(({ manager }) => manager !== null)
  const silent = managers.filter(({ manager }) => manager?.reachability === 'unreachable').length
  return managers.length - silent >= majority(managers.length)
}

type Known = ReturnType<NodeLinks['known']>[number]
const withPort = (address: string): string =>
  address === '' || /:\d+$/.test(address) ? address : `${address}:2377`
const hostOf = (address: string): string => address.replace(/:\d+$/, '')
const addressOf = ({ nodeId, nodeAddress, managers }: Standing): string =>
  managers.find((each) => each.nodeId === nodeId && nodeId !== null)?.address ?? withPort(nodeAddress)

/** A locked or failed node reports its address but not its node ID. */
const isSelf = (each: Known, { nodeId, nodeAddress }: Standing): boolean =>
  nodeId === null ? nodeAddress !== '' && each.address === nodeAddress : each.nodeId === nodeId

const managersAmong = (nodes: readonly SwarmNode[], { nodeId }: Standing): ManagerToAsk[] =>
  nodes.flatMap(({ id, hostname, manager, address }) =>
    manager === null || id === nodeId
      ? []
      : [{ nodeId: id, name: hostname, address: manager.address || withPort(address) }],
  )

/** Combines the managers that Docker reports with those previously seen on this connection. */
function lastKnown(standing: Standing, known: readonly Known[]): ManagerToAsk[] {
  const names = new Map(known.map(({ nodeId, hostname }) => [nodeId, hostname]))
  const found = new Map<string, ManagerToAsk>()
  for (const each of known) {
    if (!each.manager || isSelf(each, standing)) continue
    found.set(each.nodeId, { nodeId: each.nodeId, name: each.hostname, address: withPort(each.address) })
  }
  for (const { nodeId, address } of standing.managers) {
    const own = nodeId === standing.nodeId || hostOf(address) === standing.nodeAddress
    if (own || nodeId === '') continue
    found.set(nodeId, { nodeId, name: names.get(nodeId) ?? hostOf(address), address })
  }
  return [...found.values()].sort((one, other) => byName(one.name, other.name))
}

/** @param seen the last recorded state of this node */
function connectedAs({ state, manager, error }: Standing, seen: Known | undefined): Connected {
  if (state === 'locked') return 'locked'
  if (manager) return 'manager'
  // The node may never have been seen while its swarm was running. Its role is verified on disk before any change.
  const wasManager = seen?.manager ?? expiredInWords(error) !== null
  return (state === 'error' || state === 'pending') && wasManager ? 'broken' : 'outside'
}

function self(
  standing: Standing,
  seenAs: string,
  here: Exclude<Connected, 'outside'>,
  quorum: boolean,
): SeenManager {
  const facts = {
    nodeId: standing.nodeId ?? seenAs,
    name: standing.name,
    address: addressOf(standing),
    error: null,
    leads: false,
  }
  switch (here) {
    case 'locked':
      return { ...facts, state: 'locked', detail: 'Connected; waiting for the unlock key' }
    case 'broken':
      return { ...facts, ...partOutlook(standing.error) }
    case 'manager':
      return {
        ...facts,
        state: 'connected',
        detail: quorum ? 'Running and in contact with the leader' : 'Running and waiting for quorum',
      }
    default:
      return assertNever(here)
  }
}

/** Matches by connection name if the swarm ID is unknown. An unreadable backups folder must not block recovery. */
async function newestBackup({ backups, connection }: RecoveryParts, swarmId: string): Promise<Backup | null> {
  const all = await backups.list().catch(() => [])
  return (
    all.find((each) =>
      swarmId === '' ? each.connectionName === connection.name : each.swarmId === swarmId,
    ) ?? null
  )
}

export interface ManagerToAsk {
  readonly nodeId: string
  readonly name: string
  /** `host:2377`, or empty if unknown. */
  readonly address: string
}

/** Allows time to try several routes in sequence. */
const reachMs = 15_000
/** Docker takes up to 20 s to respond while it looks for a leader, so a timeout here counts as running. */
const answerMs = 5000

/** Checks a manager's host, Docker daemon and swarm state. Throws only if the signal aborts. */
export async function askManager(
  links: Pick<NodeLinks, 'hostUnlessRefused'>,
  connectionId: string,
  manager: ManagerToAsk,
  swarmId: string,
  signal: AbortSignal,
): Promise<SeenManager> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(reachMs)])
  try {
    // This is polled every few seconds, so do not retry a login that was rejected.
    const host = await links.hostUnlessRefused(connectionId, manager.nodeId, limit)
    const engine = await host.engine(limit)
    return { ...manager, ...(await standingIn(engine, swarmId, limit)) }
  } catch (error) {
    if (signal.aborted) throw error
    const told = limit.aborted
      ? new AppError('timeout', `${manager.name} did not respond within ${reachMs / 1000} s.`, {
          cause: error,
        })
      : toAppError(error, `Connecting to ${manager.name}`)
    return { ...manager, ...failure(told), error: told.toData(), leads: false }
  }
}

type Outlook = Pick<SeenManager, 'state' | 'detail' | 'error' | 'leads'>

async function standingIn(
  engine: Parameters<typeof readStanding>[0],
  swarmId: string,
  signal: AbortSignal,
): Promise<Outlook> {
  const limit = AbortSignal.timeout(answerMs)
  try {
    return outlookOf(await readStanding(engine, AbortSignal.any([signal, limit])), swarmId)
  } catch (error) {
    if (signal.aborted || !limit.aborted) throw error
    return { state: 'running', detail: 'Running and looking for a leader', error: null, leads: false }
  }
}

/** @param swarmId the expected swarm ID, or empty if unknown */
export function outlookOf(standing: Standing, swarmId: string): Outlook {
  const { state, manager, error } = standing
  const fine = { error: null, leads: false }
  if (standing.swarmId !== null && swarmId !== '' && standing.swarmId !== swarmId) {
    return { ...fine, state: 'otherSwarm', detail: 'In a different swarm' }
  }
  if (state === 'locked') return { ...fine, state: 'locked', detail: 'Docker is waiting for the unlock key' }
  if (state === 'inactive') return { ...fine, state: 'otherSwarm', detail: 'No longer in a swarm' }
  if (manager) {
    const leads = state === 'active' && error === ''
    return {
      ...fine,
      leads,
      state: 'running',
      detail: leads ? 'Running and in contact with the leader' : 'Running and waiting for quorum',
    }
  }
  if (state === 'active') return { ...fine, state: 'otherSwarm', detail: 'Now a worker, not a manager' }
  return { ...fine, ...partOutlook(error) }
}

/** For a node that responds but is not participating in its swarm. `error` is Docker's message and may be empty. */
export function partOutlook(error: string): Pick<SeenManager, 'state' | 'detail'> {
  const expired = expiredInWords(error)
  if (expired !== null) return { state: 'expired', detail: expired }
  return {
    state: 'partDown',
    detail: `Docker is running, but this node has dropped out of the swarm${error === '' ? '' : `: ${error}`}`,
  }
}

const away: ReadonlySet<string> = new Set([
  'ssh.unreachable',
  'ssh.jumpFailed',
  'docker.unreachable',
  'timeout',
  'link.lost',
])

/** Infers a manager's state from a connection error. */
export function failure(error: AppError): Pick<SeenManager, 'state' | 'detail'> {
  const { code, message, details } = error
  if (away.has(code)) return { state: 'unreachable', detail: 'The node is not responding' }
  if (code === 'ssh.authFailed' && !isUndecided(error)) {
    return {
      state: 'loginRefused',
      detail: `The node rejected the login: ${clause(message)}`,
    }
  }
  if (code === 'docker.notRunning' || code === 'docker.notFound') {
    return { state: 'engineDown', detail: 'The node is reachable, but Docker is not responding' }
  }
  if (code === 'nodeLink.otherMachine') {
    // A locked or failed node does not report its node ID, so it looks like a different node.
    if (details?.['state'] === 'locked') {
      return { state: 'locked', detail: 'A manager at this address is waiting for the unlock key' }
    }
    if (details?.['state'] === 'error') {
      return {
        state: 'partDown',
        detail: 'Docker is running at this address, but has dropped out of its swarm',
      }
    }
    return { state: 'otherSwarm', detail: clause(message) }
  }
  if (code === 'nodeLink.none' || code === 'engine.notFound') {
    return { state: 'unknown', detail: 'Swarmdeck has no connection to this node' }
  }
  return { state: 'unknown', detail: `The node could not be checked: ${clause(message)}` }
}

const clause = (message: string): string => message.replace(/\.$/, '')
