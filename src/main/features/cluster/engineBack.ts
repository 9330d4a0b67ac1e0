// Inspects a node before a Docker restart, and waits for it to rejoin afterward.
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

/** For example, `/var/lib/docker`. */
export async function dockerRootDir(engine: Engine, signal: AbortSignal): Promise<string> {
  const raw = await askJson(engine, { path: '/info', about: 'Docker' }, signal)
  return parseRecord(rootRecord, raw, 'the system info').DockerRootDir || '/var/lib/docker'
}

/** If Docker has just restarted, the connection is about to drop, so allow time to retry. */
const soonMs = 20_000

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
  /** Used if the manager restarts locked. Empty if there is no key. */
  readonly key: string
  readonly signal: AbortSignal
  readonly limitMs: number
}

/**
 * Waits until Docker responds and `isReady` accepts its swarm state. Unlocks the node if needed.
 * Throws `swarm.locked` if there is no key, `swarm.unlockKeyWrong`, or `timeout` with Docker's error message.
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
        throw new AppError('swarm.locked', `${name} has restarted and is waiting for the unlock key.`, {
          hint: 'Unlock the swarm on that node.',
        })
      }
      yield { detail: `${name} is locked; unlocking it`, log: [`Unlocking ${name}`] }
      yield* patiently(async (each) => sendKey(await engine(each), key, true, each), {
        signal,
        limitMs: 60_000,
      })
      unlocking = true
      continue
    }
    if (Date.now() > deadline) {
      const why = standing.error === '' ? `it is ${standing.state}` : standing.error
      throw new AppError(
        'timeout',
        `Docker is running on ${name}, but the node has not rejoined the swarm: ${why}.`,
        {
          hint: 'Docker keeps trying automatically. Check the node again later, or see its Docker log for details.',
        },
      )
    }
    yield { detail: standing.error === '' ? `${name} is ${standing.state}` : standing.error }
    await pause(lookEveryMs, signal)
    signal.throwIfAborted()
  }
}

/** True if the node is a manager and its swarm has a leader. */
export const leadsOrFollows = ({ state, manager, error }: Standing): boolean =>
  state === 'active' && manager && error === ''

/** Right after starting, a manager may briefly report that it is a worker. */
const roleMs = 10_000

/** Accepts an active manager, or a node that stays a worker because it was demoted while down. Stateful. */
export function leadsOrDemoted(): (standing: Standing) => boolean {
  let workerSince: number | null = null
  return (standing) => {
    const { state, manager, error } = standing
    workerSince = state === 'active' && !manager && error === '' ? (workerSince ?? Date.now()) : null
    return leadsOrFollows(standing) || (workerSince !== null && Date.now() - workerSince > roleMs)
  }
}

/** Turns an error caused by the user stopping the step into a `stopped` outcome. */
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
