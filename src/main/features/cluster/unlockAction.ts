// Unlocks the connected manager. Docker responds only once the swarm has a leader, which may require unlocking
// other managers first, so the node's state is polled while the request is pending.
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
const patienceMs = 30_000
/** Docker itself times out after 20 s. */
const answeredWithinMs = 60_000

/** Throws `swarm.unlockKeyWrong`, `engine.conflict` if the node is not locked, or `input.invalid` without a key. */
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
    throw new AppError('input.invalid', 'No unlock key is saved for this swarm.', {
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

/** Retries once, because a connection opened before Docker restarted fails on first use. */
async function standingOf(engine: Engine, signal: AbortSignal): Promise<Standing> {
  try {
    return await readStanding(engine, signal)
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'link.lost' || signal.aborted) throw error
    return await readStanding(engine, signal)
  }
}

/** How long Docker may stay busy with the previous key. */
const busyMs = 20_000
const betweenMs = 1000
/** Docker 20.10 aborts every request with the right key if it arrives just after a wrong one. */
const afterWrongMs = 5000

/** Tracks Docker's response, which may arrive long after the key was accepted. */
interface Offer {
  answered: boolean
  refused: AppError | null
}

/** Tries each key in order, because a manager that was down during a rotation still needs an older one. */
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

/** Resolves once Docker accepts the key, even if there is no leader yet. */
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
      // Docker may still be processing a previous wrong key, in which case the failure says nothing about this one.
      if (!isBusy(error) || Date.now() > deadline || signal.aborted) throw error
      await pause(betweenMs, signal)
      if ((await lockOf(engine, signal)) === 'open') return { answered: true, refused: null }
    }
  }
}

/** These errors mean that Docker's swarm component was stopping or starting. No other is worth retrying. */
const isBusy = (error: unknown): boolean =>
  error instanceof AppError &&
  (error.code === 'link.lost' || /swarm component could not be started/i.test(engineWords(error.cause)))

/** The request is left open when this resolves, because a busy daemon may not have read it yet. */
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

/** Requires two consecutive readings, because Docker briefly appears unlocked while it tries a wrong key. */
async function noLongerLocked(engine: Engine, signal: AbortSignal): Promise<void> {
  for (let seen = 0; seen < 2 && !signal.aborted;) {
    await pause(lookEveryMs, signal)
    seen = (await lockOf(engine, signal)) === 'locked' ? 0 : seen + 1
  }
}

/** A locked node responds immediately unless it is busy. One that is looking for a leader hangs for many seconds. */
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
      kept ? 'The saved unlock key is incorrect or out of date.' : 'The unlock key is incorrect.',
      { field: 'key' },
    )
  }
  if (/is not locked/i.test(words)) return new AppError('engine.conflict', 'The swarm is not locked.')
  return swarmError(error, 'the swarm')
}

/** Succeeds even if no leader appears in time, because the node is still unlocked. */
async function* untilLed(
  tools: Pick<StepTools, 'engine'>,
  offer: Readonly<Offer>,
  signal: AbortSignal,
): AsyncGenerator<StepSighting> {
  const deadline = Date.now() + patienceMs
  const steps = (second: 'running' | 'done' | 'skipped', detail: string): StepSighting['steps'] => [
    { title: 'Unlock this manager', state: 'done', detail: 'Key accepted' },
    { title: 'Wait for a leader', state: second, detail },
  ]
  const waiting = 'Unlocked; waiting for the swarm to have a leader'
  yield { state: 'running', progress: null, detail: waiting, log: ['Unlocked'], steps: steps('running', '') }
  const led = 'Unlocked; the swarm has a leader'
  let isLed = false
  while (!signal.aborted && Date.now() <= deadline) {
    try {
      const engine = await tools.engine(signal)
      checkManager(await askJson(engine, { path: '/info', about: 'Docker' }, signal))
      isLed = true
      yield { state: 'running', progress: null, detail: led, log: [led], steps: steps('done', '') }
      const lacks = await lacksOverlays(engine, signal)
      const detail = lacks ? `${led}, but this node cannot create overlay networks. ${overlaysHint}` : led
      yield {
        state: 'converged',
        progress: null,
        detail,
        log: lacks ? [detail] : [],
        steps: [
          ...steps('done', ''),
          ...(lacks
            ? [{ title: 'Check overlay networking', state: 'skipped', detail: overlaysHint } as const]
            : []),
        ],
      }
      return
    } catch (error) {
      if (signal.aborted) break
      // Until Docker responds, it may not have checked the key yet.
      if (offer.answered && error instanceof AppError && error.code === 'swarm.locked') {
        throw (
          offer.refused ??
          new AppError('swarm.unlockKeyWrong', 'The unlock key is incorrect. The swarm is still locked.')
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
