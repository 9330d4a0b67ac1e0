// The end of what stopped and unlocked a manager: its engine may have lost its part in overlay networks (`overlayPart.ts`), and
// is started again until it has it.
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
  /** Null where its engine was never stopped: there is nothing to do then. */
  readonly stopped: () => RaftMachine | null
  /** Whether the swarm can do without it for another moment. */
  readonly mayStop: (tools: StepTools, signal: AbortSignal) => Promise<boolean>
}

const backMs = 3 * 60_000
const againMs = 10 * 60_000

/** `unsettledInWords`: how its engine stands while that is not known; null in the usual case. */
export function overlaysAgain({ name, host, stopped, mayStop }: Unlocked): {
  readonly step: Step
  readonly unsettledInWords: () => string | null
  readonly leftovers: () => string[]
} {
  const down = new EngineDown(name, async (signal) => (await host(signal)).shell(signal))
  const engine = async (signal: AbortSignal) => (await host(signal)).engine(signal)
  const step: Step = {
    title: `See that ${name} makes overlay networks`,
    always: true,
    async *take(tools, signal) {
      const machine = stopped()
      if (machine === null) return { state: 'skipped', detail: 'It was never stopped' }
      for (let starts = 0; ; starts += 1) {
        const lacking = yield* patiently(async (each) => lacksOverlays(await engine(each), each), {
          signal,
          limitMs: backMs,
        })
        if (!lacking) return { state: 'done', detail: 'It does' }
        const lost = `${name} is unlocked, but its engine makes no overlay networks`
        if (starts === mostStarts || signal.aborted || !(await mayStop(tools, signal))) {
          const error = new AppError('engine.failed', `${lost}.`, { hint: overlaysHint })
          return { state: 'failed', detail: lost, error }
        }
        const detail = `${lost}: starting it again`
        yield { detail, log: [detail] }
        yield* again(machine)
      }
    },
  }
  return { step, unsettledInWords: () => down.unsettledInWords, leftovers: () => down.leftovers }

  /** To its end, whatever the user wants by then: it comes back locked. */
  async function* again(machine: RaftMachine): AsyncGenerator<Glimpse> {
    const signal = AbortSignal.timeout(againMs)
    const now = await engine(signal)
    // It may have been rotated, or the manager demoted, since it was stopped first.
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
