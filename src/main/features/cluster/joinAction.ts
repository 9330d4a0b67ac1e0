// Joining a swarm with the connected engine. The engine may need longer than it takes to answer; then it is followed,
// and an attempt that leads nowhere is taken back, so that no machine is left half in.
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

/** How long an engine that goes on by itself is followed; milliseconds. */
const patienceMs = 60_000
const lookEveryMs = 1000
const cleanUpMs = 15_000

/**
 * POST /swarm/join. What is refused leaves the machine as it was.
 * Errors: `swarm.already`, `swarm.tokenRefused`, `docker.unreachable`.
 */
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

/** Why an engine can neither join nor make a swarm. */
export function inOne({ name, state, manager, managers }: Standing): AppError {
  if (state !== 'pending' || manager) return new AppError('swarm.already', `${name} is in a swarm already.`)
  const at = managers.map(({ address }) => address).filter((address) => address !== '')
  return new AppError(
    'swarm.already',
    `${name} is still trying to join ${at.length === 0 ? 'a swarm' : `the swarm at ${at.join(', ')}`}.`,
    { hint: 'Wait for it, or let it leave to give that up.' },
  )
}

const memberInWords = ({ name, manager }: Standing): string =>
  `${name} is a ${manager ? 'manager' : 'worker'} of the swarm`

type Look =
  | { readonly kind: 'in'; readonly detail: string }
  | { readonly kind: 'out'; readonly error: AppError }
  | { readonly kind: 'waiting'; readonly detail: string }

const trying = 'The engine goes on trying by itself'

/** @param late it has been tried for long enough */
function judge(standing: Standing, managers: readonly string[], late: boolean): Look {
  const { state, nodeId, name, error } = standing
  if (state === 'active' && nodeId !== null) return { kind: 'in', detail: memberInWords(standing) }
  if (state !== 'pending') {
    return { kind: 'out', error: joinError(error || 'the engine gave up without a reason', managers) }
  }
  if (!late) return { kind: 'waiting', detail: error === '' ? trying : `The engine says: ${error}` }
  if (error !== '') return { kind: 'out', error: notJoined(standing, patienceMs) }
  return {
    kind: 'out',
    error: new AppError('docker.unreachable', `${name} got no answer from ${managers.join(', ')}.`, {
      hint: 'Check the address, and that 2377/tcp is open there for this machine.',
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
      // The link is away: the engine goes on all the same.
      if (late) throw error
      look = { kind: 'waiting', detail: 'The engine cannot be asked at the moment' }
    }
    if (look.kind === 'out') throw (await takeBack(engine)) ? tookBack(look.error) : look.error
    yield sighting(look.kind === 'in' ? 'converged' : 'running', look.detail)
    if (look.kind === 'in') return
    await pause(lookEveryMs, signal)
  }
  yield sighting(
    'stopped',
    (await takeBack(engine))
      ? 'Stopped: the machine is in no swarm, as before'
      : 'Stopped; the engine may go on trying',
  )
}

/** A machine that was in no swarm is in none again, where it can be told so. @returns whether it is */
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
  const told = `${message} The attempt was taken back: the machine is in no swarm.`
  return withoutSecrets(new AppError(code, told, { hint, ...(details === undefined ? {} : { details }) }))
}
