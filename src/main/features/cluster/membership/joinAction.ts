// Joins the connected node to a swarm. Docker may respond to the request while it is still trying to join, so
// Swarmdeck polls for the result. A failed attempt is rolled back, so that the node is not left partially
// joined.
import { AppError } from '#shared/errors.ts'
import type { ActionOf } from '#shared/actions/index.ts'
import { abortAfter } from '#shared/util/withTimeout.ts'
import type { Engine } from '#core/docker/engine.ts'
import {
  requestJoin,
  leaveSwarm,
  createJoinTimeoutError,
  readMembership,
  type SwarmMembership,
} from '#core/docker/membership/swarmMembership.ts'
import { toJoinError } from '#core/docker/membership/membershipError.ts'
import type { AcceptedAction, StepStatus, StepTools } from '#core/actions/acceptedAction.ts'
import type { ActionTools } from '#core/actions/actionTools.ts'
import { assertNotRedacted, withoutSecrets } from '#core/docker/redactSecrets.ts'
import { pollAttempts } from '#core/jobs/waitUntil.ts'

export type JoinAction = ActionOf<'swarm.join'>

const JOIN_TIMEOUT_MS = 60_000
const POLL_INTERVAL_MS = 1000
const ROLLBACK_TIMEOUT_MS = 15_000

/**
 * A rejected join leaves the node unchanged and throws AppError `swarm.already`,
 * `swarm.tokenRefused` or `docker.unreachable`.
 */
export async function runJoin(
  engine: Engine,
  action: JoinAction,
  { connection }: Pick<ActionTools, 'connection'>,
  signal: AbortSignal,
): Promise<AcceptedAction> {
  assertNotRedacted(action.joinToken, 'joinToken')
  const before = await readMembership(engine, signal)
  if (before.state !== 'inactive') throw alreadyInSwarmError(before)
  let joined: boolean
  try {
    joined = await requestJoin(engine, action, signal)
  } catch (error) {
    await rollBack(engine)
    throw error
  }
  const after = await readMembership(engine, signal)
  return {
    target: { kind: 'cluster', id: after.swarmId, name: connection.name },
    follow:
      joined && after.state === 'active'
        ? { kind: 'nothing', detail: describeMembership(after) }
        : { kind: 'steps', run: (tools, stopSignal) => waitForJoin(tools, action.remoteAddrs, stopSignal) },
    warnings: [],
    undo: null,
    action,
  }
}

export function alreadyInSwarmError({ name, state, manager, managers }: SwarmMembership): AppError {
  if (state !== 'pending' || manager) return new AppError('swarm.already', `${name} is already in a swarm.`)
  const addresses = managers.map(({ address }) => address).filter((address) => address !== '')
  return new AppError(
    'swarm.already',
    `${name} is still trying to join ${addresses.length === 0 ? 'a swarm' : `the swarm at ${addresses.join(', ')}`}.`,
    { hint: 'Wait for the join to finish, or leave the swarm to cancel it.' },
  )
}

const describeMembership = ({ name, manager }: SwarmMembership): string =>
  `${name} is a ${manager ? 'manager' : 'worker'} of the swarm`

type JoinStatus =
  | { readonly kind: 'in'; readonly detail: string }
  | { readonly kind: 'out'; readonly error: AppError }
  | { readonly kind: 'waiting'; readonly detail: string }

const retryingDetail = 'Docker is still trying to join'

function evaluateJoin(
  membership: SwarmMembership,
  managers: readonly string[],
  isTimedOut: boolean,
): JoinStatus {
  const { state, nodeId, name, error } = membership
  if (state === 'active' && nodeId !== null) return { kind: 'in', detail: describeMembership(membership) }
  if (state !== 'pending') {
    return {
      kind: 'out',
      error: toJoinError(error || 'Docker stopped trying to join and did not report why', managers),
    }
  }
  if (!isTimedOut)
    return { kind: 'waiting', detail: error === '' ? retryingDetail : `Docker reports: ${error}` }
  if (error !== '') return { kind: 'out', error: createJoinTimeoutError(membership, JOIN_TIMEOUT_MS) }
  return {
    kind: 'out',
    error: new AppError('docker.unreachable', `${name} got no response from ${managers.join(', ')}.`, {
      hint: 'Check that the address is correct and that this node can reach it on port 2377/tcp.',
    }),
  }
}

export async function* waitForJoin(
  tools: Pick<StepTools, 'engine'>,
  managers: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<StepStatus> {
  const startedAt = Date.now()
  const title = `Join the swarm at ${managers.join(', ')}`
  const toStatus = (state: 'running' | 'converged' | 'stopped', detail: string): StepStatus => {
    const step = { running: 'running', converged: 'done', stopped: 'skipped' } as const
    const log = state === 'running' && detail !== retryingDetail ? [] : [detail]
    return { state, progress: null, detail, log, steps: [{ title, state: step[state], detail }] }
  }
  let engine: Engine | null = null
  yield toStatus('running', retryingDetail)
  for await (const attempt of pollAttempts({ intervalMs: POLL_INTERVAL_MS, signal, startedAt })) {
    const isTimedOut = attempt.elapsedMs() > JOIN_TIMEOUT_MS
    let result: JoinStatus
    try {
      engine = await tools.engine(signal)
      result = evaluateJoin(await readMembership(engine, signal), managers, isTimedOut)
    } catch (error) {
      if (signal.aborted) break
      // Keep waiting, because Docker continues the join even while Swarmdeck is disconnected.
      if (isTimedOut) throw error
      result = { kind: 'waiting', detail: 'Docker is not responding' }
    }
    if (result.kind === 'out') throw (await rollBack(engine)) ? withRollbackNote(result.error) : result.error
    yield toStatus(result.kind === 'in' ? 'converged' : 'running', result.detail)
    if (result.kind === 'in') return
  }
  yield toStatus(
    'stopped',
    (await rollBack(engine))
      ? 'Stopped; the node did not join the swarm'
      : 'Stopped; Docker may still be trying to join',
  )
}

/** Cancels a pending join. Returns true if the node is now outside any swarm. */
async function rollBack(engine: Engine | null): Promise<boolean> {
  if (engine === null) return false
  const signal = abortAfter(ROLLBACK_TIMEOUT_MS)
  try {
    const { state } = await readMembership(engine, signal)
    if (state === 'active') return false
    if (state !== 'inactive') await leaveSwarm(engine, { force: true }, signal)
    return true
  } catch {
    return false
  }
}

function withRollbackNote(error: AppError): unknown {
  const { code, message, hint, details } = error
  const fullMessage = `${message} The attempt was rolled back, and the node is not in a swarm.`
  return withoutSecrets(
    new AppError(code, fullMessage, { hint, ...(details === undefined ? {} : { details }) }),
  )
}
