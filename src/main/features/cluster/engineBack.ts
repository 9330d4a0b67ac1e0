// What is asked of an engine around a restart: where its files are, and whether it is a working manager again.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import type { Engine } from '../../core/docker/engine.ts'
import type { Shell } from '../../core/hosts/host.ts'
import { lookAt, type RaftMachine } from './raftState/look.ts'
import { patiently } from './raftState/patience.ts'
import { askJson } from '../../core/docker/ask.ts'
import { readStanding, type Standing } from '../../core/docker/membership.ts'
import { parseRecord, text } from '../../core/docker/fields.ts'
import type { Glimpse, Outcome } from '../../core/actions/steps.ts'
import { sendKey } from './unlockAction.ts'
import { pause } from '../../../shared/util/pause.ts'

const rootRecord = z.object({ DockerRootDir: text })
const lookEveryMs = 1000

/** GET /info: DockerRootDir, as in `/var/lib/docker`. */
export async function dockerRootDir(engine: Engine, signal: AbortSignal): Promise<string> {
  const raw = await askJson(engine, { path: '/info', about: 'the engine itself' }, signal)
  return parseRecord(rootRecord, raw, 'itself').DockerRootDir || '/var/lib/docker'
}

/** A machine whose engine was restarted a moment ago has a link that is about to break. Milliseconds. */
const soonMs = 20_000

/** The machine whose engine this is, looked at before it is stopped. */
export async function* lookedAt(
  engine: (signal: AbortSignal) => Promise<Engine>,
  shell: (signal: AbortSignal) => Promise<Shell>,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, RaftMachine> {
  return yield* patiently(
    async (each) => lookAt(await shell(each), await dockerRootDir(await engine(each), each), each),
    { signal, limitMs: soonMs },
  )
}

interface Waiting {
  readonly engine: (signal: AbortSignal) => Promise<Engine>
  readonly name: string
  /** For a manager that comes back locked; empty where there is none. */
  readonly key: string
  readonly signal: AbortSignal
  readonly limitMs: number
}

/**
 * Until the engine answers and `isGood` says so of where it stands; a locked one is unlocked.
 * @throws AppError `swarm.locked` without a key, `swarm.unlockKeyWrong`, `timeout` with the engine's own words
 */
export async function* untilStanding(
  isGood: (standing: Standing) => boolean,
  { engine, name, key, signal, limitMs }: Waiting,
): AsyncGenerator<Glimpse, Standing> {
  const deadline = Date.now() + limitMs
  let unlocking = false
  for (;;) {
    const standing = yield* patiently(async (each) => readStanding(await engine(each), each), {
      signal,
      limitMs: Math.max(0, deadline - Date.now()),
    })
    if (isGood(standing)) return standing
    if (standing.state === 'locked' && !unlocking) {
      if (key === '') {
        throw new AppError('swarm.locked', `${name} is back and waits for its unlock key.`, {
          hint: 'Unlock the swarm on it.',
        })
      }
      yield { detail: `${name} is locked: unlocking it`, log: [`Unlocking ${name}`] }
      yield* patiently(async (each) => sendKey(await engine(each), key, true, each), {
        signal,
        limitMs: 60_000,
      })
      unlocking = true
      continue
    }
    if (Date.now() > deadline) {
      const why = standing.error === '' ? `it is ${standing.state}` : standing.error
      throw new AppError('timeout', `The engine of ${name} runs, but is not back in the swarm: ${why}.`, {
        hint: 'It goes on trying by itself. Look at the node in a while; its engine’s log says more.',
      })
    }
    yield { detail: standing.error === '' ? `${name} is ${standing.state}` : standing.error }
    await pause(lookEveryMs, signal)
    signal.throwIfAborted()
  }
}

/** A manager that takes part and sees a leader. */
export const leadsOrFollows = ({ state, manager, error }: Standing): boolean =>
  state === 'active' && manager && error === ''

/** An engine that has just started may be a worker until it knows its role; milliseconds. */
const roleMs = 10_000

/** For one manager that comes back: as such, or as a worker for good where it was demoted meanwhile. */
export function leadsOrDemoted(): (standing: Standing) => boolean {
  let workerSince: number | null = null
  return (standing) => {
    const { state, manager, error } = standing
    workerSince = state === 'active' && !manager && error === '' ? (workerSince ?? Date.now()) : null
    return leadsOrFollows(standing) || (workerSince !== null && Date.now() - workerSince > roleMs)
  }
}

/** What a step does; where the user stops it in the middle, it ended there. */
export async function* orStopped(
  signal: AbortSignal,
  taking: AsyncGenerator<Glimpse, Outcome>,
): AsyncGenerator<Glimpse, Outcome> {
  try {
    return yield* taking
  } catch (error) {
    if (signal.aborted) return { state: 'stopped' }
    throw error
  }
}
