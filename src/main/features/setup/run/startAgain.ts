// Restarts Docker on servers whose overlay networking is broken, because nothing else fixes it. See verify.ts.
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

/** Nodes were ready when they joined, but must all report in again after a leader change. */
export const readyMs = 15_000
export const notReadyHint = 'Check that these servers are running and can reach the managers, then try again.'

/** Extra time that the verify step allows for all restarts together. */
export const startAgainMs = 180_000

/** The limit for one restart, including unlocking. */
const ownMs = 5 * 60_000

const container = z.object({ Labels: z.record(z.string(), z.string()).nullish() })

/**
 * Restarts Docker on every server that cannot create overlay networks. Servers that cannot be restarted are
 * skipped, and the overlay test reports them.
 * @returns a suffix for the step's result, or an empty string if nothing was restarted
 */
export async function overlaysEverywhere(context: RunContext): Promise<string> {
  const { scene, tools, signal } = context
  const inside = scene.machines.filter(({ id }) => scene.nodeIds[id] !== undefined)
  const lacking = await Promise.all(
    inside.map(async ({ id }) => {
      try {
        return await lacksOverlays(await tools.host(id).engine(signal), signal)
      } catch (error) {
        // An unreachable server must not block the others.
        if (signal.aborted || !(error instanceof AppError)) throw error
        return false
      }
    }),
  )
  const started: string[] = []
  for (const machine of inside.filter((_, index) => lacking[index])) {
    context.say(`Restarting Docker on ${machine.name} because it cannot create overlay networks`)
    if (await startAgain(context, machine)) started.push(machine.name)
  }
  return started.length === 0
    ? ''
    : `; restarted Docker on ${started.join(', ')} because it could not create overlay networks`
}

/**
 * Restarts Docker until the server is back in the swarm with working overlay networking.
 * Throws `docker.notRunning`, `engine.failed` if restarts do not help, or `timeout` if it does not become ready.
 * @returns false, without changing anything, if stopping Docker is unsafe or its init system is unknown
 */
export const startAgain = (context: RunContext, machine: SceneMachine): Promise<boolean> =>
  withoutAutolock(context, () => startUntilWhole(context, machine))

async function startUntilWhole(context: RunContext, machine: SceneMachine): Promise<boolean> {
  const { signal, tools } = context
  const { id, name, role } = machine
  for (let starts = 1; ; starts += 1) {
    // With autolock, a manager restarts locked. Read the key first, so that nothing is stopped if that fails.
    const key = role === 'manager' ? await readUnlockKey(await managerEngine(context), signal) : ''
    let found: RaftMachine
    try {
      found = await stoppableMachine(context, machine)
    } catch (error) {
      if (signal.aborted || !(error instanceof AppError)) throw error
      return false
    }
    // Use a separate signal, so that a user stop or step timeout cannot leave Docker down or locked.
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
        `${name} still cannot create overlay networks after ${starts} Docker restarts.`,
        { hint: 'Check the Docker daemon log on the server.' },
      )
    }
  }
}

/** Throws `engine.conflict` if a restart would stop standalone containers, or tasks of a swarm that is in use. */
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
    throw new AppError('engine.conflict', `Restarting Docker on ${name} would stop ${stopping} containers.`)
  }
  const machine = await lookAt(await host.shell(signal), await dockerRootDir(engine, signal), signal)
  stoppable(machine, name)
  return machine
}

/** The node must be ready and reachable again before another manager is restarted. */
async function countedAgain(context: RunContext, machine: SceneMachine): Promise<void> {
  const nodeId = context.scene.nodeIds[machine.id]
  const isBack = ({ id, state, manager }: SwarmNode): boolean =>
    id === nodeId && state === 'ready' && (manager === null || manager.reachability === 'reachable')
  await untilNodes(
    await managerEngine(context),
    (nodes) => (nodes.some(isBack) ? true : null),
    {
      withinMs: readyMs + context.tools.electionMs,
      waiting: () => `${machine.name} had not rejoined`,
      hint: notReadyHint,
    },
    context.signal,
  )
}
