// Unlocking the connected manager. The engine answers only once the swarm has a leader, which may need other managers to
// be unlocked first: so its state is watched beside the request.
import { AppError } from '../../../shared/errors.ts'
import type { ActionOf } from '../../../shared/actions/index.ts'
import type { Engine } from '../../core/docker/engine.ts'
import { readStanding, type Standing } from '../../core/docker/membership.ts'
import { lacksOverlays, overlaysHint } from '../../core/state/overlayPart.ts'
import { checkManager } from '../../core/state/records/clusterRecord.ts'
import { swarmError } from '../../core/docker/swarmError.ts'
import { askJson } from '../../core/docker/ask.ts'
import type { Accepted, StepSighting, StepTools } from '../../core/actions/accepted.ts'
import { engineWords, rawRequest } from '../../core/docker/engineRequest.ts'
import { wholeSecret } from '../../core/docker/secretTexts.ts'
import { pause } from '../../../shared/util/pause.ts'
import type { ClusterTools } from './tools.ts'

export type UnlockAction = ActionOf<'swarm.unlock'>

const lookEveryMs = 300
const answerMs = 3000
/** How long a leader is waited for; milliseconds. */
const patienceMs = 30_000
/** The engine itself gives up after 20 s; milliseconds. */
const answeredWithinMs = 60_000

/**
 * POST /swarm/unlock. Errors: `swarm.unlockKeyWrong`; `engine.conflict` where it is not locked; `input.invalid` where no
 * key is given and none kept.
 */
export async function unlockWith(
  engine: Engine,
  action: UnlockAction,
  { connection, unlockKeys }: Pick<ClusterTools, 'connection' | 'unlockKeys'>,
  signal: AbortSignal,
): Promise<Accepted> {
  const standing = await standingOf(engine, signal)
  if (standing.state !== 'locked') throw notLocked(standing)
  const swarmId = unlockKeys.lastSwarm(connection.id)
  const kept = swarmId === null ? [] : unlockKeys.all(swarmId)
  const [key, ...others] = action.key === undefined ? kept : [action.key]
  if (key === undefined) {
    throw new AppError('input.invalid', 'No unlock key is kept for this swarm.', {
      field: 'key',
      hint: 'Enter the key that docker swarm unlock-key printed.',
    })
  }
  wholeSecret(key, 'key')
  const offered = await sendFirst(engine, [key, ...others], action.key === undefined, signal)
  return {
    target: { kind: 'cluster', id: swarmId, name: connection.name },
    follow: { kind: 'steps', run: (tools, ending) => untilLed(tools, offered, ending) },
    warnings: [],
    undo: null,
    action,
  }
}

export const notLocked = ({ name, state }: Standing): AppError =>
  state === 'inactive'
    ? new AppError('swarm.none', `${name} is not part of a swarm.`)
    : new AppError('engine.conflict', `${name} is not locked.`, { hint: 'There is nothing to unlock.' })

/** Asked once more where a connection of the time before the engine's restart broke under the question. */
async function standingOf(engine: Engine, signal: AbortSignal): Promise<Standing> {
  try {
    return await readStanding(engine, signal)
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'link.lost' || signal.aborted) throw error
    return await readStanding(engine, signal)
  }
}

/** How long an engine may be busy with the key before; milliseconds. */
const busyMs = 20_000
const betweenMs = 1000
/** An engine that gets the right key just after a wrong one breaks off every request with it (seen with 20.10); milliseconds. */
const afterWrongMs = 5000

/** The engine's answer to a key, which may come long after the key was taken. */
interface Offer {
  answered: boolean
  refused: AppError | null
}

/** The first that opens it: a manager that was away while the key was rotated still has the one before. */
async function sendFirst(
  engine: Engine,
  [key, next, ...others]: readonly [string, ...string[]],
  kept: boolean,
  signal: AbortSignal,
): Promise<Offer> {
  try {
    return await sendKey(engine, key, kept, signal)
  } catch (error) {
    const isWrong = error instanceof AppError && error.code === 'swarm.unlockKeyWrong'
    if (!isWrong || next === undefined) throw error
    return sendFirst(engine, [next, ...others], kept, signal)
  }
}

/** Resolves when the engine took the key, even while it waits for a leader. */
export async function sendKey(
  engine: Engine,
  key: string,
  kept: boolean,
  signal: AbortSignal,
): Promise<Offer> {
  const deadline = Date.now() + busyMs
  for (;;) {
    try {
      return await offerKey(engine, key, kept, signal)
    } catch (error) {
      if (error instanceof AppError && error.code === 'swarm.unlockKeyWrong')
        await pause(afterWrongMs, signal)
      // Right after a wrong key the engine may still be busy with that one: neither key is right or wrong then.
      if (!isBusy(error) || Date.now() > deadline || signal.aborted) throw error
      await pause(betweenMs, signal)
      if ((await lockOf(engine, signal)) === 'open') return { answered: true, refused: null }
    }
  }
}

/** Any other failure would come again: only this one says that the engine's swarm part was still stopping or starting. */
const isBusy = (error: unknown): boolean =>
  error instanceof AppError &&
  (error.code === 'link.lost' || /swarm component could not be started/i.test(engineWords(error.cause)))

/** The request stays under way when this resolves: an engine on a busy machine may not have read it yet. */
async function offerKey(engine: Engine, key: string, kept: boolean, signal: AbortSignal): Promise<Offer> {
  const given = new AbortController()
  const giveUp = (): void => given.abort(signal.reason)
  const looking = new AbortController()
  const offer: Offer = { answered: false, refused: null }
  signal.addEventListener('abort', giveUp)
  const asked = rawRequest(
    engine,
    { method: 'POST', path: '/swarm/unlock', body: { UnlockKey: key }, about: 'unlocking' },
    AbortSignal.any([given.signal, AbortSignal.timeout(answeredWithinMs)]),
  )
    .catch((error: unknown) => {
      offer.refused = refusal(error, kept)
      throw offer.refused
    })
    .finally(() => {
      offer.answered = true
    })
  try {
    await Promise.race([asked, noLongerLocked(engine, AbortSignal.any([signal, looking.signal]))])
    return offer
  } finally {
    looking.abort()
    signal.removeEventListener('abort', giveUp)
    asked.catch(() => {})
  }
}

/** Seen twice: while a wrong key is tried, the engine shows another state for a moment. */
async function noLongerLocked(engine: Engine, signal: AbortSignal): Promise<void> {
  for (let seen = 0; seen < 2 && !signal.aborted;) {
    await pause(lookEveryMs, signal)
    seen = (await lockOf(engine, signal)) === 'locked' ? 0 : seen + 1
  }
}

/** A locked engine says so at once, unless its machine is busy; one that looks for a leader is silent for many seconds. */
async function lockOf(engine: Engine, signal: AbortSignal): Promise<'locked' | 'open' | 'silent'> {
  const limit = AbortSignal.timeout(answerMs)
  try {
    const { state } = await readStanding(engine, AbortSignal.any([signal, limit]))
    return state === 'locked' ? 'locked' : 'open'
  } catch (error) {
    const isBroken = error instanceof AppError && error.code === 'link.lost'
    if ((limit.aborted || isBroken) && !signal.aborted) return 'silent'
    throw error
  }
}

function refusal(error: unknown, kept: boolean): AppError {
  const words = engineWords(error)
  if (/invalid key/i.test(words)) {
    return new AppError(
      'swarm.unlockKeyWrong',
      kept ? 'The kept key does not open this swarm (any more).' : 'This key does not open the swarm.',
      { field: 'key' },
    )
  }
  if (/is not locked/i.test(words)) return new AppError('engine.conflict', 'The swarm is not locked.')
  return swarmError(error, 'the swarm')
}

/** Until the manager shows a working swarm; one that nobody leads yet is unlocked all the same. */
async function* untilLed(
  tools: Pick<StepTools, 'engine'>,
  offer: Readonly<Offer>,
  signal: AbortSignal,
): AsyncGenerator<StepSighting> {
  const deadline = Date.now() + patienceMs
  const steps = (second: 'running' | 'done' | 'skipped', detail: string): StepSighting['steps'] => [
    { title: 'Unlock this manager', state: 'done', detail: 'The key was right' },
    { title: 'Wait for a leader', state: second, detail },
  ]
  const waiting = 'Unlocked; waiting for the swarm to have a leader'
  yield { state: 'running', progress: null, detail: waiting, log: ['Unlocked'], steps: steps('running', '') }
  const led = 'Unlocked; the swarm has a leader'
  let isLed = false
  while (!signal.aborted && Date.now() <= deadline) {
    try {
      const engine = await tools.engine(signal)
      checkManager(await askJson(engine, { path: '/info', about: 'the engine itself' }, signal))
      isLed = true
      yield { state: 'running', progress: null, detail: led, log: [led], steps: steps('done', '') }
      const lacks = await lacksOverlays(engine, signal)
      const detail = lacks ? `${led}, but this engine makes no overlay networks. ${overlaysHint}` : led
      yield {
        state: 'converged',
        progress: null,
        detail,
        log: lacks ? [detail] : [],
        steps: [
          ...steps('done', ''),
          ...(lacks
            ? [{ title: 'Take part in overlay networks', state: 'skipped', detail: overlaysHint } as const]
            : []),
        ],
      }
      return
    } catch (error) {
      if (signal.aborted) break
      // Until the engine has answered, it may not have looked at the key yet.
      if (offer.answered && error instanceof AppError && error.code === 'swarm.locked') {
        throw (
          offer.refused ??
          new AppError('swarm.unlockKeyWrong', 'This key does not open the swarm: it is locked still.')
        )
      }
      const because = error instanceof AppError ? error.message : ''
      yield { state: 'running', progress: null, detail: waiting, log: [], steps: steps('running', because) }
    }
    await pause(lookEveryMs, signal)
  }
  if (isLed) {
    yield { state: 'converged', progress: null, detail: led, log: [], steps: steps('done', '') }
    return
  }
  const detail = 'Unlocked, but the swarm has no leader yet: unlock or start its other managers'
  yield { state: 'converged', progress: null, detail, log: [detail], steps: steps('skipped', detail) }
}
