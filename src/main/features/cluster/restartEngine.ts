// Restarting an engine that answers while its part in the swarm does not run. The machine does it by itself, whatever becomes
// of the link, and starts again what ran there beside the swarm.
import { AppError } from '../../../shared/errors.ts'
import type { Host } from '../../core/hosts/host.ts'
import { EngineDown } from './raftState/engineDown.ts'
import { changes } from './raftState/stateChanges.ts'
import { lookAt, stoppable, type RaftMachine } from './raftState/look.ts'
import { readStanding } from '../../core/docker/membership.ts'
import { consequence } from '../../core/actions/consequence.ts'
import type { Glimpse, Outcome, Step } from '../../core/actions/steps.ts'
import { plainStopping } from './backupContainers.ts'
import { dockerRootDir } from './engineBack.ts'
import type { PreviewBody } from '../../core/actions/define.ts'

/**
 * The machine, where a restart may help. Errors: `engine.conflict` for an engine that takes part, or waits for its key;
 * `engine.failed` where how it is stopped is not known; `host.*`, `ssh.*`.
 */
export async function restartable(host: Host, name: string, signal: AbortSignal): Promise<RaftMachine> {
  const engine = await host.engine(signal)
  const { state } = await readStanding(engine, signal)
  if (state !== 'error' && state !== 'pending') {
    throw new AppError('engine.conflict', `A restart would not help ${name}: in the swarm it is ${state}.`, {
      hint: 'Look at the managers again: it may have come back by itself.',
    })
  }
  const machine = await lookAt(await host.shell(signal), await dockerRootDir(engine, signal), signal)
  stoppable(machine, name)
  return machine
}

/** Errors: as `restartable`. */
export async function restartPreview(host: Host, name: string, signal: AbortSignal): Promise<PreviewBody> {
  await restartable(host, name, signal)
  return {
    title: `Restart the engine of ${name}?`,
    intro: `Docker is running, but this node has dropped out of the swarm.`,
    consequences: [
      consequence('warn', `The engine of ${name} stops and starts.`, 'What runs there stops meanwhile.'),
      ...(await plainStopping((each) => host.engine(each), name, signal)),
      consequence('ok', 'Nothing that the swarm knows is lost.'),
    ],
    confirm: `Restart engine of ${name}`,
    destructive: false,
    typedName: null,
    note: 'It may say again why it takes no part: then that has to be corrected there first.',
  }
}

export interface Begun {
  readonly step: Step
  /** What is known of the engine where this ended before its end. */
  readonly standing: () => string
}

export function restarting(
  name: string,
  machine: RaftMachine,
  host: (signal: AbortSignal) => Promise<Host>,
): Begun {
  const down = new EngineDown(name, async (signal) => (await host(signal)).shell(signal))
  const step: Step = {
    title: `Restart the engine of ${name}`,
    take: (_, signal) => restart(down, machine, signal),
  }
  return { step, standing: () => down.unsettledInWords ?? `The engine of ${name} runs` }
}

/** Its machine stops and starts it by itself, whatever becomes of the link. @throws AppError `docker.notRunning`, as `stoppable` */
export async function* restart(
  down: EngineDown,
  machine: RaftMachine,
  signal: AbortSignal,
): AsyncGenerator<Glimpse, Outcome> {
  const service = stoppable(machine, down.machine)
  yield* down.begin({ rootDir: machine.rootDir, service, ...changes.nothing }, signal)
  const reached = yield* down.follow('started', signal)
  yield* down.close(signal)
  if (reached.kind === 'reached') return { state: 'done', detail: 'It was started again' }
  if (reached.error !== null) throw reached.error
  return { state: 'stopped' }
}
