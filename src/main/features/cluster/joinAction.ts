// Joins the connected node to a swarm. Docker may keep trying after it responds, so the join is monitored. A
// failed attempt is rolled back, so that the node is never left partially joined.
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import {
  askToJoin,
  leaveSwarm,
  notJoined,
  readStanding,
  type Standing,
} from '../../core/docker/membership.ts'
import { joinError } from '../../core/docker/membershipError.ts'
import type { Accepted, StepSighting, StepTools } from '../../core/actions/accepted.ts'
import type { ActionTools } from '../../core/actions/tools.ts'
import { wholeSecret, withoutSecrets } from '../../core/docker/secretTexts.ts'
import { pause } from '../../../shared/util/pause.ts'

export type JoinAction = ActionOf<'swarm.join'>

const patienceMs = 60_000
const lookEveryMs = 1000
const cleanUpMs = 15_000

/** Throws `swarm.already`, `swarm.tokenRefused` or `docker.unreachable`, and leaves the node unchanged. */
export async function joinWith(
  engine: Engine,
  action: JoinAction,
  { connection }: Pick<ActionTools, 'connection'>,
  signal: AbortSignal,
): Promise<Accepted> {
  wholeSecret(action.joinToken, 'joinToken')
  const before = await readStanding(engine, signal)
  if (before.state !== 'inactive') throw inOne(before)
  let joined: boolean
  try {
    joined = await askToJoin(engine, action, signal)
  } catch (error) {
    await takeBack(engine)
    throw error
  }
  const after = await readStanding(engine, signal)
  return {
    target: { kind: 'cluster', id: after.swarmId, name: connection.name },
    follow:
      joined && after.state === 'active'
        ? { kind: 'nothing', detail: memberInWords(after) }
        : { kind: 'steps', run: (tools, ending) => untilJoined(tools, action.remoteAddrs, ending) },
    warnings: [],
    undo: null,
    action,
  }
}

export function inOne({ name, state, manager, managers }: Standing): AppError {
  if (state !== 'pending' || manager) return new AppError('swarm.already', `${name} is already in a swarm.`)
  const at = managers.map(({ address }) => address).filter((address) => address !== '')
  return new AppError(
    'swarm.already',
    `${name} is still trying to join ${at.length === 0 ? 'a swarm' : `the swarm at ${at.join(', ')}`}.`,
    { hint: 'Wait for the join to finish, or leave the swarm to cancel it.' },
  )
}

const memberInWords = ({ name, manager }: Standing): string =>
  `${name} is a ${manager ? 'manager' : 'worker'} of the swarm`

type Look =
  | { readonly kind: 'in'; readonly detail: string }
  | { readonly kind: 'out'; readonly error: AppError }
  | { readonly kind: 'waiting'; readonly detail: string }

const trying = 'Docker is still trying to join'

function judge(standing: Standing, managers: readonly string[], late: boolean): Look {
  const { state, nodeId, name, error } = standing
  if (state === 'active' && nodeId !== null) return { kind: 'in', detail: memberInWords(standing) }
  if (state !== 'pending') {
    return {
      kind: 'out',
      error: joinError(error || 'Docker stopped trying without giving a reason', managers),
    }
  }
  if (!late) return { kind: 'waiting', detail: error === '' ? trying : `Docker reports: ${error}` }
  if (error !== '') return { kind: 'out', error: notJoined(standing, patienceMs) }
  return {
    kind: 'out',
    error: new AppError('docker.unreachable', `${name} got no response from ${managers.join(', ')}.`, {
      hint: 'Check the address, and that this node can reach it on port 2377/tcp.',
    }),
  }
}

export async function* untilJoined(
  tools: Pick<StepTools, 'engine'>,
  managers: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<StepSighting> {
  const deadline = Date.now() + patienceMs
  const title = `Join the swarm at ${managers.join(', ')}`
  const sighting = (state: 'running' | 'converged' | 'stopped', detail: string): StepSighting => {
    const step = { running: 'running', converged: 'done', stopped: 'skipped' } as const
    const log = state === 'running' && detail !== trying ? [] : [detail]
    return { state, progress: null, detail, log, steps: [{ title, state: step[state], detail }] }
  }
  let engine: Engine | null = null
  yield sighting('running', trying)
  while (!signal.aborted) {
    const late = Date.now() > deadline
    let look: Look
    try {
      engine = await tools.engine(signal)
      look = judge(await readStanding(engine, signal), managers, late)
    } catch (error) {
      if (signal.aborted) break
      // Docker keeps trying even while the connection is down.
      if (late) throw error
      look = { kind: 'waiting', detail: 'Docker is not responding' }
    }
    if (look.kind === 'out') throw (await takeBack(engine)) ? tookBack(look.error) : look.error
    yield sighting(look.kind === 'in' ? 'converged' : 'running', look.detail)
    if (look.kind === 'in') return
    await pause(lookEveryMs, signal)
  }
  yield sighting(
    'stopped',
    (await takeBack(engine))
      ? 'Stopped; the node did not join the swarm'
      : 'Stopped; Docker may still be trying to join',
  )
}

/** Cancels a pending join. Returns true if the node is now outside any swarm. */
async function takeBack(engine: Engine | null): Promise<boolean> {
  if (engine === null) return false
  const signal = AbortSignal.timeout(cleanUpMs)
  try {
    const { state } = await readStanding(engine, signal)
    if (state === 'active') return false
    if (state !== 'inactive') await leaveSwarm(engine, { force: true }, signal)
    return true
  } catch {
    return false
  }
}

function tookBack(error: AppError): unknown {
  const { code, message, hint, details } = error
  const told = `${message} The attempt was rolled back, and the node is not in a swarm.`
  return withoutSecrets(new AppError(code, told, { hint, ...(details === undefined ? {} : { details }) }))
}
