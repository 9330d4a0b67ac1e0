// Engines that a run starts again, because that alone gives them back what they lack: see `overlayPart.ts`, and `verify.ts`.
import { z } from 'zod'
import { AppError } from '../../../../shared/errors.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import {
  dockerRootDir,
  EngineDown,
  lookAt,
  readUnlockKey,
  restart,
  stoppable,
  type RaftMachine,
} from '../../cluster/index.ts'
import { engineRequest } from '../../../core/docker/engineRequest.ts'
import { lacksOverlays, mostStarts } from '../../../core/state/overlayPart.ts'
import { listOf, parseRecord } from '../../../core/docker/fields.ts'
import type { SceneMachine } from '../setupDocument.ts'
import { backInSwarm, withoutAutolock } from './autolock.ts'
import { managerEngine } from './managerEngine.ts'
import { untilNodes } from './nodeObject.ts'
import type { RunContext } from './work.ts'

/** Each was ready when it had joined; after another manager took the lead all report anew. Milliseconds. */
export const readyMs = 15_000
export const notReadyHint = 'Check that these machines run and reach the managers, then try again.'

/** Of engines that have to be started again, as many as that takes; milliseconds. */
export const startAgainMs = 180_000

/** One restart from the first word to the unlock key, at the most; milliseconds. */
const ownMs = 5 * 60_000

const container = z.object({ Labels: z.record(z.string(), z.string()).nullish() })

/**
 * Gives every machine of this run its part in overlay networks back, where its engine lost it. One that cannot be started again
 * is left: the test of the overlay says what does not work.
 * @returns what is to be said of it; empty in the usual case
 */
export async function overlaysEverywhere(context: RunContext): Promise<string> {
  const { scene, tools, signal } = context
  const inside = scene.machines.filter(({ id }) => scene.nodeIds[id] !== undefined)
  const lacking = await Promise.all(
    inside.map(async ({ id }) => {
      try {
        return await lacksOverlays(await tools.host(id).engine(signal), signal)
      } catch (error) {
        // One that does not answer holds back no others.
        if (signal.aborted || !(error instanceof AppError)) throw error
        return false
      }
    }),
  )
  const started: string[] = []
  for (const machine of inside.filter((_, index) => lacking[index])) {
    context.say(`${machine.name} makes no overlay networks; starting its engine again`)
    if (await startAgain(context, machine)) started.push(machine.name)
  }
  return started.length === 0
    ? ''
    : `; the engine of ${started.join(', ')} was started again, since it made no overlay networks`
}

/**
 * Has its engine stopped and started until it has its part in the swarm and in overlay networks.
 * @returns false where it may not be stopped or nothing known starts it; nothing was done then.
 * Errors: `docker.notRunning`, `engine.failed` where it never gets its part, `timeout` where it is not ready again.
 */
export const startAgain = (context: RunContext, machine: SceneMachine): Promise<boolean> =>
  withoutAutolock(context, () => startUntilWhole(context, machine))

async function startUntilWhole(context: RunContext, machine: SceneMachine): Promise<boolean> {
  const { signal, tools } = context
  const { id, name, role } = machine
  for (let starts = 1; ; starts += 1) {
    // Under autolock a manager comes back locked. Read before: where nobody tells the key, nothing is stopped.
    const key = role === 'manager' ? await readUnlockKey(await managerEngine(context), signal) : ''
    let found: RaftMachine
    try {
      found = await stoppableMachine(context, machine)
    } catch (error) {
      if (signal.aborted || !(error instanceof AppError)) throw error
      return false
    }
    // Neither a stop nor the end of the step's time may leave it down, or locked.
    const own = { ...context, signal: AbortSignal.timeout(ownMs) }
    const down = new EngineDown(name, (limit) => tools.host(id).shell(limit))
    for await (const { detail } of restart(down, found, own.signal)) context.say(detail)
    await backInSwarm(own, machine, { key, withinMs: readyMs + tools.electionMs })
    signal.throwIfAborted()
    await countedAgain(context, machine)
    if (!(await lacksOverlays(await tools.host(id).engine(signal), signal))) return true
    if (starts === mostStarts) {
      throw new AppError(
        'engine.failed',
        `${name} is back, but its engine makes no overlay networks, after ${starts} starts.`,
        { hint: 'Look into the log of its engine.' },
      )
    }
  }
}

/**
 * GET /containers/json: containers that are no tasks would stop with it, and tasks of a swarm that is in use.
 * Errors: `engine.conflict`, as `stoppable`.
 */
async function stoppableMachine(
  { tools, signal, mayStopTasks }: RunContext,
  { id, name }: SceneMachine,
): Promise<RaftMachine> {
  const host = tools.host(id)
  const engine = await host.engine(signal)
  const about = 'the containers'
  const running = listOf(
    await engineRequest(engine, { method: 'GET', path: '/containers/json', about }, signal),
    about,
  ).map((each) => parseRecord(container, each, 'a container'))
  const isTask = ({ Labels }: z.infer<typeof container>): boolean =>
    Labels?.['com.docker.swarm.task.id'] !== undefined
  const stopping = running.filter((each) => !mayStopTasks || !isTask(each)).length
  if (stopping > 0) {
    throw new AppError(
      'engine.conflict',
      `${name} runs ${stopping} containers that would stop with its engine.`,
    )
  }
  const machine = await lookAt(await host.shell(signal), await dockerRootDir(engine, signal), signal)
  stoppable(machine, name)
  return machine
}

/** Until the others count on it again: no second manager may stop before. */
async function countedAgain(context: RunContext, machine: SceneMachine): Promise<void> {
  const nodeId = context.scene.nodeIds[machine.id]
  const isBack = ({ id, state, manager }: SwarmNode): boolean =>
    id === nodeId && state === 'ready' && (manager === null || manager.reachability === 'reachable')
  await untilNodes(
    await managerEngine(context),
    (nodes) => (nodes.some(isBack) ? true : null),
    {
      withinMs: readyMs + context.tools.electionMs,
      waiting: () => `${machine.name} was not back`,
      hint: notReadyHint,
    },
    context.signal,
  )
}
