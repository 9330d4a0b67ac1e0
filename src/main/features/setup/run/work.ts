// What a step of a set-up is made of: whether it is done already, doing it, and what it may use for that.
import { AppError } from '../../../../shared/errors.ts'
import { saying, type Say } from '../../../core/actions/saying.ts'
import type { Outcome, Step } from '../../../core/actions/steps.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import type { Host } from '../../../core/hosts/host.ts'
import { toAppError } from '../../../core/docker/toAppError.ts'
import { isLeaderless } from '../../../core/state/leaderless.ts'
import type { Repair } from '../../../../shared/model/setup.ts'
import type { PlannedStep } from '../plan.ts'
import type { RunScene, SceneMachine } from '../setupDocument.ts'
import { pause } from '../../../../shared/util/pause.ts'

/** What lies outside of the run: machines, the swarm that is joined, the saved connection. */
export interface RunTools {
  /** How long managers that lost their leader are given to find one, as after a cable was out; milliseconds. */
  readonly electionMs: number
  /**
   * How long nodes are given to find each other on the overlay; milliseconds. An engine that missed the others when it joined
   * looks for them again once a minute (libnetwork's rejoinClusterInterval).
   */
  readonly gossipMs: number
  /** Stays open between steps. */
  host(machineId: string): Host
  /** The next use of its machine logs in anew, as groups hold for new logins only. */
  repaired(repair: Repair): void
  /** The connected manager of the swarm that is joined. Errors: the link's, `connection.*`. */
  connectedEngine(signal: AbortSignal): Promise<Engine>
  /** A node that is in the swarm already, over its link. Errors: `nodeLink.*`, `ssh.*`. */
  memberHost(nodeId: string, signal: AbortSignal): Promise<Host>
  /** Has the saved connection and its links to nodes know a machine that joined. */
  remember(machine: SceneMachine, nodeId: string): Promise<void>
  /** Forgets what `remember` kept. */
  forget(nodeId: string): Promise<void>
  /** The unlock key of the swarm that a set-up makes, until the set-up is removed or undone. */
  readonly unlockKeys: { hold(key: string): Promise<void>; forget(): void }
}

export interface RunContext {
  readonly tools: RunTools
  /** As it is now, with all that was learned. */
  readonly scene: RunScene
  /** The machine that the step is about; null where it is about all. */
  readonly machineId: string | null
  /** Whether a run has sent this machine into the swarm: what is found there may be its doing. */
  readonly wasBegun: (machineId: string) => boolean
  /** The same of the machine that the step is about, before the step began. */
  readonly begunBefore: boolean
  /** Machines that this run gives up, as those that died. */
  readonly without: ReadonlySet<string>
  /** Forgets a machine that was given up. */
  readonly drop: (machineId: string) => void
  /** Whether engines may be started again that run tasks: only before anybody uses the swarm. */
  readonly mayStopTasks: boolean
  /** Aborts when the step's time is up, and when the user stops the run, for what may be left in the middle. */
  readonly signal: AbortSignal
  /** The user's wish to stop alone: also ends what a step that goes on to its end waits for before it begins. */
  readonly stop: AbortSignal
  /** Writes down what was found out, at once. */
  readonly learn: (facts: Partial<RunScene>) => void
  /** What it is doing, one clause; and lines for the log. */
  readonly say: Say
}

export interface Work {
  /** Milliseconds it may take in all. */
  readonly limitMs: number
  /** The user's stop ends it at once; otherwise it goes on to its end. */
  readonly breakable: boolean
  /** It sends its machine into the swarm. */
  readonly sendsIn?: boolean
  /** In one clause, where it is so already; null where there is something to do. */
  already?(context: RunContext): Promise<string | null>
  /** Answers how it ended, one clause. */
  take(context: RunContext): Promise<string>
}

/** What all steps of one run share. */
export interface Running extends Omit<RunContext, 'machineId' | 'begunBefore' | 'signal' | 'stop' | 'say'> {
  /** Writes down that the machine is sent into the swarm from now on. */
  readonly begin: (machineId: string) => void
}

/** A link that broke is opened once more: how far the step came is looked at first. */
const linkTries = 2
const againMs = 1000

/**
 * The planned step as the engine for steps takes it.
 * @param others it fails without keeping back those that need it, as when machines leave: one that is dead holds up nobody
 */
export function asStep(
  running: Running,
  { id, machineId, title, needs }: Pick<PlannedStep, 'id' | 'machineId' | 'title' | 'needs'>,
  work: Work,
  others: 'wait' | 'go on' = 'wait',
): Step {
  return {
    id,
    title,
    needs,
    take: (_, stop) =>
      saying(async (say): Promise<Outcome> => {
        const time = AbortSignal.timeout(work.limitMs)
        const signal = work.breakable ? AbortSignal.any([time, stop]) : time
        const context: RunContext = {
          ...running,
          // What is learned meanwhile shows in it.
          get scene() {
            return running.scene
          },
          machineId,
          begunBefore: machineId !== null && running.wasBegun(machineId),
          signal,
          stop,
          say,
        }
        if (work.sendsIn === true && machineId !== null) running.begin(machineId)
        try {
          return { state: 'done', detail: await insistently(context, work) }
        } catch (error) {
          if (stop.aborted && (work.breakable || error === stop.reason)) return { state: 'stopped' }
          const said = time.aborted
            ? new AppError('timeout', `${title}: not done within ${work.limitMs / 1000} s.`, { cause: error })
            : toAppError(machineId === null ? error : aboutMachine(machineOf(context).name, error), title)
          if (others === 'wait') throw said
          return { state: 'failed', detail: said.message, error: said }
        }
      }),
  }
}

/** Tries again over a new link where the link broke, and for a while where the managers have no leader at the moment. */
async function insistently(context: RunContext, work: Work): Promise<string> {
  let links = 1
  let leaderBy: number | null = null
  for (;;) {
    try {
      return (await work.already?.(context)) ?? (await work.take(context))
    } catch (error) {
      if (context.signal.aborted) throw error
      if (isLeaderless(error)) {
        leaderBy ??= Date.now() + leaderMs(context)
        if (Date.now() >= leaderBy) throw error
        context.say('The managers look for a leader; waiting for them')
      } else {
        const broke = error instanceof AppError && error.code === 'link.lost'
        if (!broke || links === linkTries) throw error
        links += 1
        context.say('The link broke; trying again')
      }
      // Nothing is under way meanwhile that a stop would leave in the middle.
      await pause(againMs, AbortSignal.any([context.signal, context.stop]))
      context.stop.throwIfAborted()
    }
  }
}

/**
 * How long a leader is waited for; milliseconds. A manager that had joined half counts already, and after a while apart the
 * managers took between 45 s and two minutes to find each other (seen with Engine 20.10).
 */
const leaderMs = ({ tools, begunBefore }: RunContext): number =>
  begunBefore ? 3 * tools.electionMs : tools.electionMs

/** The same error, with the machine's name before it. */
export function aboutMachine(name: string, error: unknown): unknown {
  if (!(error instanceof AppError) || error.message.includes(name)) return error
  return new AppError(error.code, `${name}: ${error.message}`, {
    hint: error.hint,
    cause: error,
    details: { ...error.details, machine: name },
  })
}

/** The machine a step is about. */
export function machineOf({ machineId, scene }: Pick<RunContext, 'machineId' | 'scene'>): SceneMachine {
  const machine = scene.machines.find(({ id }) => id === machineId)
  if (machine === undefined) throw new AppError('internal', `The step is about no machine (${machineId}).`)
  return machine
}

export const engineOf = ({ tools, signal }: RunContext, { id }: SceneMachine): Promise<Engine> =>
  tools.host(id).engine(signal)
