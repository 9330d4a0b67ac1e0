// Unlocking a manager can break its overlay networking (a Docker bug). This step restarts Docker until it works.
import { AppError } from '../../../shared/errors.ts'
import type { Host } from '../../core/hosts/host.ts'
import { EngineDown } from './raftState/engineDown.ts'
import type { RaftMachine } from './raftState/look.ts'
import { patiently } from './raftState/patience.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { lacksOverlays, mostStarts, overlaysHint } from '../../core/state/overlayPart.ts'
import { readUnlockKey } from './unlockKey.ts'
import type { StepTools } from '../../core/actions/accepted.ts'
import type { Glimpse, Step } from '../../core/actions/steps.ts'
import { leadsOrDemoted, untilStanding } from './engineBack.ts'
import { restart } from './restartEngine.ts'

interface Unlocked {
  readonly name: string
  readonly host: (signal: AbortSignal) => Promise<Host>
  /** Returns null if Docker was never stopped, which skips the step. */
  readonly stopped: () => RaftMachine | null
  /** Whether the swarm can tolerate another restart of this manager. */
  readonly mayStop: (tools: StepTools, signal: AbortSignal) => Promise<boolean>
}

const backMs = 3 * 60_000
const againMs = 10 * 60_000

/** `pendingMessage` returns null unless Docker may still be down. */
export function overlaysAgain({ name, host, stopped, mayStop }: Unlocked): {
  readonly step: Step
  readonly unsettledInWords: () => string | null
  readonly leftovers: () => string[]
} {
  const down = new EngineDown(name, async (signal) => (await host(signal)).shell(signal))
  const engine = async (signal: AbortSignal) => (await host(signal)).engine(signal)
  const step: Step = {
    title: `Check overlay networking on ${name}`,
    always: true,
    async *take(tools, signal) {
      const machine = stopped()
      if (machine === null) return { state: 'skipped', detail: 'Docker was not stopped' }
      for (let starts = 0; ; starts += 1) {
        const lacking = yield* patiently(async (each) => lacksOverlays(await engine(each), each), {
          signal,
          limitMs: backMs,
        })
        if (!lacking) return { state: 'done', detail: 'Working' }
        const lost = `${name} is unlocked, but cannot create overlay networks`
        if (starts === mostStarts || signal.aborted || !(await mayStop(tools, signal))) {
          const error = new AppError('engine.failed', `${lost}.`, { hint: overlaysHint })
          return { state: 'failed', detail: lost, error }
        }
        const detail = `${lost}; restarting Docker`
        yield { detail, log: [detail] }
        yield* again(machine)
      }
    },
  }
  return { step, unsettledInWords: () => down.unsettledInWords, leftovers: () => down.leftovers }

  /** Ignores the user's stop signal, because stopping midway would leave the node locked. */
  async function* again(machine: RaftMachine): AsyncGenerator<Glimpse> {
    const signal = AbortSignal.timeout(againMs)
    const now = await engine(signal)
    // The key may have been rotated, or the manager demoted, since the first restart.
    const { manager } = await readStanding(now, signal)
    const key = manager ? await readUnlockKey(now, signal) : ''
    let failure: unknown = null
    try {
      yield* restart(down, machine, signal)
    } catch (error) {
      failure = error
    }
    try {
      yield* untilStanding(leadsOrDemoted(), { engine, name, key, signal, limitMs: backMs })
    } catch (error) {
      throw failure ?? error
    }
    if (failure !== null) throw failure
  }
}
