// The engine of a manager to ask about the swarm: the connected one, or the first of this run's that answers.
import { AppError } from '../../../../shared/errors.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { engineRequest } from '../../../core/docker/engineRequest.ts'
import type { RunScene, SceneMachine } from '../setupDocument.ts'
import type { RunContext } from './work.ts'

/** A manager that says nothing for so long is passed over for the next one; milliseconds. */
const patienceMs = 5000

/**
 * The first one that answers GET /_ping. Errors: those of the first one where none answers; `swarm.none` before there is any.
 * @param except a machine that is about to leave
 */
export async function managerEngine(
  { tools, scene, signal }: Pick<RunContext, 'tools' | 'scene' | 'signal'>,
  except?: string,
): Promise<Engine> {
  if (scene.kind === 'join') return tools.connectedEngine(signal)
  const inOrder = managersInside(scene).filter((machine) => machine.id !== except)
  let failure: unknown = new AppError('swarm.none', 'The swarm of this set-up is not made yet.')
  let failed = false
  for (const { id, name } of inOrder) {
    const answering = async (limit: AbortSignal): Promise<Engine> => {
      const engine = await tools.host(id).engine(limit)
      await engineRequest(engine, { method: 'GET', path: '/_ping', about: name }, limit)
      return engine
    }
    try {
      // The last one is given all the time there is.
      return await (id === inOrder.at(-1)?.id ? answering(signal) : within(patienceMs, signal, answering))
    } catch (error) {
      if (signal.aborted) throw error
      if (!failed) failure = error
      failed = true
    }
  }
  throw failure
}

/** Those of all managers of this run at once; at least one, though it may be an error. */
export function managerEngines({
  tools,
  scene,
  signal,
}: Pick<RunContext, 'tools' | 'scene' | 'signal'>): ReadonlyArray<Promise<Engine>> {
  const inside = managersInside(scene)
  return scene.kind === 'join' || inside.length === 0
    ? [managerEngine({ tools, scene, signal })]
    : inside.map(({ id }) => tools.host(id).engine(signal))
}

/** The managers of this run that are in the swarm, the first one first. */
export function managersInside(scene: RunScene): readonly SceneMachine[] {
  const inside = scene.machines.filter(
    ({ id, role }) => role === 'manager' && scene.nodeIds[id] !== undefined,
  )
  const first = inside.find(({ id }) => id === scene.first)
  return [...(first === undefined ? [] : [first]), ...inside.filter((each) => each !== first)]
}

/** A link whose other end is gone looks sound until it is tried. Errors: those of `work`; `timeout` once the time is over. */
export async function within<T>(
  limitMs: number,
  signal: AbortSignal,
  work: (limit: AbortSignal) => Promise<T>,
): Promise<T> {
  const limit = AbortSignal.timeout(limitMs)
  try {
    return await work(AbortSignal.any([signal, limit]))
  } catch (error) {
    if (!limit.aborted || signal.aborted) throw error
    throw new AppError('timeout', `It does not answer within ${limitMs / 1000} s.`, { cause: error })
  }
}
