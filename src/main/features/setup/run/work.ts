// Defines a setup step and runs it with a timeout and retries.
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

/** A run's access to the servers, the existing swarm and the saved connection. */
export interface RunTools {
  /** How long to wait for managers to elect a leader, for example after a network outage. */
  readonly electionMs: number
  /**
   * How long to wait for nodes to discover each other on the overlay network. A daemon that missed the others
   * when it joined retries once a minute (libnetwork's rejoinClusterInterval).
   */
  readonly gossipMs: number
  /** The connection stays open between steps. */
  host(machineId: string): Host
  /** Also forces a new login, so that group changes take effect. */
  repaired(repair: Repair): void
  /** The connected manager of the existing swarm. Throws transport errors and `connection.*`. */
  connectedEngine(signal: AbortSignal): Promise<Engine>
  /** Connects to an existing node. Throws `nodeLink.*` and `ssh.*`. */
  memberHost(nodeId: string, signal: AbortSignal): Promise<Host>
  /** Saves how to connect to a server that has joined. */
  remember(machine: SceneMachine, nodeId: string): Promise<void>
  /** Deletes the node connection that `saveNodeLink` saved. */
  forget(nodeId: string): Promise<void>
  /** Stores the new swarm's unlock key until the setup is deleted or undone. */
  readonly unlockKeys: { hold(key: string): Promise<void>; forget(): void }
}

export interface RunContext {
  readonly tools: RunTools
  /** Always includes the latest updates. */
  readonly scene: RunScene
  /** Null if the step applies to all servers. */
  readonly machineId: string | null
  /** Whether a run has started an init or join on this server, and so may have caused its swarm state. */
  readonly wasBegun: (machineId: string) => boolean
  /** The value of `wasStarted` for this step's server before the step ran. */
  readonly begunBefore: boolean
  /** Servers that the user chose to continue without. */
  readonly without: ReadonlySet<string>
  /** Removes a skipped server from the setup. */
  readonly drop: (machineId: string) => void
  /** Whether Docker may be restarted on nodes that run tasks. True only until the setup has finished. */
  readonly mayStopTasks: boolean
  /** Aborts when the step times out. For a cancelable step, it also aborts when the user stops the run. */
  readonly signal: AbortSignal
  /** Aborts only when the user stops the run. Non-cancelable steps use it for waits that are safe to interrupt. */
  readonly stop: AbortSignal
  /** Persists the change immediately. */
  readonly learn: (facts: Partial<RunScene>) => void
  /** Reports a short progress message and optional log lines. */
  readonly say: Say
}

export interface Work {
  readonly limitMs: number
  /** If false, the step runs to completion even when the user stops the run. */
  readonly breakable: boolean
  /** True if the step adds its server to the swarm. */
  readonly sendsIn?: boolean
  /** Returns a short result message if the step is already done, and otherwise null. */
  already?(context: RunContext): Promise<string | null>
  /** Returns a short result message. */
  take(context: RunContext): Promise<string>
}

/** State shared by all steps of a run. */
export interface Running extends Omit<RunContext, 'machineId' | 'begunBefore' | 'signal' | 'stop' | 'say'> {
  /** Records that an init or join is about to start on the server. */
  readonly begin: (machineId: string) => void
}

/** A lost connection is retried once. The retry first checks whether the step already finished. */
const linkTries = 2
const againMs = 1000

/** @param onFailure with `go on`, dependent steps still run if this one fails */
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
          // A getter, so that updates made during the step are visible.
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
            ? new AppError('timeout', `${title}: timed out after ${work.limitMs / 1000} s.`, { cause: error })
            : toAppError(machineId === null ? error : aboutMachine(machineOf(context).name, error), title)
          if (others === 'wait') throw said
          return { state: 'failed', detail: said.message, error: said }
        }
      }),
  }
}

/** Retries after a lost connection, and for a limited time while the swarm has no leader. */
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
        context.say('Waiting for the managers to elect a leader')
      } else {
        const broke = error instanceof AppError && error.code === 'link.lost'
        if (!broke || links === linkTries) throw error
        links += 1
        context.say('Connection lost; retrying')
      }
      // Nothing is in progress here, so it is safe to stop.
      await pause(againMs, AbortSignal.any([context.signal, context.stop]))
      context.stop.throwIfAborted()
    }
  }
}

/**
 * Retries wait longer, because a partially joined manager already counts toward quorum. After a partition,
 * managers took between 45 s and two minutes to reconnect (seen with Docker 20.10).
 */
const leaderMs = ({ tools, begunBefore }: RunContext): number =>
  begunBefore ? 3 * tools.electionMs : tools.electionMs

export function aboutMachine(name: string, error: unknown): unknown {
  if (!(error instanceof AppError) || error.message.includes(name)) return error
  return new AppError(error.code, `${name}: ${error.message}`, {
    hint: error.hint,
    cause: error,
    details: { ...error.details, machine: name },
  })
}

export function machineOf({ machineId, scene }: Pick<RunContext, 'machineId' | 'scene'>): SceneMachine {
  const machine = scene.machines.find(({ id }) => id === machineId)
  if (machine === undefined)
    throw new AppError('internal', `The step refers to an unknown server (${machineId}).`)
  return machine
}

export const engineOf = ({ tools, signal }: RunContext, { id }: SceneMachine): Promise<Engine> =>
  tools.host(id).engine(signal)
