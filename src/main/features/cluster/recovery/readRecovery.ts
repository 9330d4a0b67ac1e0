// How a swarm without quorum stands, as far as one of its engines and the links to the others tell. Needs no leader.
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

/** A swarm that has a leader answers at once. Milliseconds. */
const quorumMs = 8000

/**
 * GET /info and /nodes of the connected engine, then each other manager over its own link, all at once.
 * @throws AppError `link.lost`, `docker.*` of the connected engine; what is wrong with the others is in the answer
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
 * Another manager that sees a leader, by its name; null where none says so. An engine that is locked or cut off cannot tell:
 * forced alone, it would make a second swarm beside the living one.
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

/** Null where nobody leads, or it is no manager. */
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

/** A leader that has just lost its majority goes on answering for some seconds, and knows already who is silent. */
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

/** An engine that is locked, or takes no part in its swarm, does not say which node it is, but where it is reached. */
const isSelf = (each: Known, { nodeId, nodeAddress }: Standing): boolean =>
  nodeId === null ? nodeAddress !== '' && each.address === nodeAddress : each.nodeId === nodeId

const managersAmong = (nodes: readonly SwarmNode[], { nodeId }: Standing): ManagerToAsk[] =>
  nodes.flatMap(({ id, hostname, manager, address }) =>
    manager === null || id === nodeId
      ? []
      : [{ nodeId: id, name: hostname, address: manager.address || withPort(address) }],
  )

/** Those that the engine knows, and those that were seen over this connection before. */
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

/** @param seen the same node as it was last seen over this connection */
function connectedAs({ state, manager, error }: Standing, seen: Known | undefined): Connected {
  if (state === 'locked') return 'locked'
  if (manager) return 'manager'
  // Nobody may have connected to it before its swarm was switched off; its disk tells what it is once that matters.
  const wasManager = seen?.manager ?? expiredInWords(error) !== null
  return (state === 'error' || state === 'pending') && wasManager ? 'broken' : 'outside'
}

/** @param seenAs its id when it was last seen */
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
      return { ...facts, state: 'locked', detail: 'This connection; its engine waits for the unlock key' }
    case 'broken':
      return { ...facts, ...partOutlook(standing.error) }
    case 'manager':
      return {
        ...facts,
        state: 'connected',
        detail: quorum ? 'It sees a leader' : 'It answers and waits for a majority',
      }
    default:
      return assertNever(here)
  }
}

/** Of this swarm; of this connection where the swarm cannot be told. A folder that cannot be read keeps nothing back. */
async function newestBackup({ backups, connection }: RecoveryParts, swarmId: string): Promise<Backup | null> {
  const all = await backups.list().catch(() => [])
  return (
    all.find((each) =>
      swarmId === '' ? each.connectionName === connection.name : each.swarmId === swarmId,
    ) ?? null
  )
}

// One manager, asked over its own link while nobody may lead: is its machine there, its engine, its part in the swarm.

export interface ManagerToAsk {
  readonly nodeId: string
  readonly name: string
  /** `host:2377`; empty where it is not known. */
  readonly address: string
}

/** Several ways may be tried one after the other. Milliseconds. */
const reachMs = 15_000
/** An engine that looks for a leader takes up to 20 s to answer; then it is up all the same. */
const answerMs = 5000

/** Never throws but for the signal. */
export async function askManager(
  links: Pick<NodeLinks, 'hostUnlessRefused'>,
  connectionId: string,
  manager: ManagerToAsk,
  swarmId: string,
  signal: AbortSignal,
): Promise<SeenManager> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(reachMs)])
  try {
    // Asked again every few seconds, for as long as nobody leads.
    const host = await links.hostUnlessRefused(connectionId, manager.nodeId, limit)
    const engine = await host.engine(limit)
    return { ...manager, ...(await standingIn(engine, swarmId, limit)) }
  } catch (error) {
    if (signal.aborted) throw error
    const told = limit.aborted
      ? new AppError('timeout', `${manager.name} did not answer within ${reachMs / 1000} s.`, {
          cause: error,
        })
      : toAppError(error, `Reaching ${manager.name}`)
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
    return { state: 'running', detail: 'Its engine runs and looks for a leader', error: null, leads: false }
  }
}

/** @param swarmId of the swarm it should be in; empty where that is not known */
export function outlookOf(standing: Standing, swarmId: string): Outlook {
  const { state, manager, error } = standing
  const fine = { error: null, leads: false }
  if (standing.swarmId !== null && swarmId !== '' && standing.swarmId !== swarmId) {
    return { ...fine, state: 'otherSwarm', detail: 'It is in another swarm' }
  }
  if (state === 'locked')
    return { ...fine, state: 'locked', detail: 'Its engine runs and waits for the unlock key' }
  if (state === 'inactive') return { ...fine, state: 'otherSwarm', detail: 'It is in no swarm any more' }
  if (manager) {
    const leads = state === 'active' && error === ''
    return {
      ...fine,
      leads,
      state: 'running',
      detail: leads ? 'It is up and sees a leader' : 'It is up and waits for a majority',
    }
  }
  if (state === 'active') return { ...fine, state: 'otherSwarm', detail: 'It is a worker now, no manager' }
  return { ...fine, ...partOutlook(error) }
}

/** An engine that answers and takes no part in its swarm. @param error why, in its own words; empty where it does not say */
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

/** What an error on the way to a manager says about it. */
export function failure(error: AppError): Pick<SeenManager, 'state' | 'detail'> {
  const { code, message, details } = error
  if (away.has(code)) return { state: 'unreachable', detail: 'No answer at all' }
  if (code === 'ssh.authFailed' && !isUndecided(error)) {
    return {
      state: 'loginRefused',
      detail: `Its machine answers and lets nobody in from here: ${clause(message)}`,
    }
  }
  if (code === 'docker.notRunning' || code === 'docker.notFound') {
    return { state: 'engineDown', detail: 'The machine answers, its engine does not' }
  }
  if (code === 'nodeLink.otherMachine') {
    // Such an engine does not say which node it is.
    if (details?.['state'] === 'locked') {
      return { state: 'locked', detail: 'A manager answers there and waits for the unlock key' }
    }
    if (details?.['state'] === 'error') {
      return { state: 'partDown', detail: 'An engine answers there whose part in its swarm does not run' }
    }
    return { state: 'otherSwarm', detail: clause(message) }
  }
  if (code === 'nodeLink.none' || code === 'engine.notFound') {
    return { state: 'unknown', detail: 'There is no link to ask it' }
  }
  return { state: 'unknown', detail: `It cannot be asked: ${clause(message)}` }
}

/** A sentence as part of another. */
const clause = (message: string): string => message.replace(/\.$/, '')
