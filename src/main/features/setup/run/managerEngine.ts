// Picks a manager to query: the connected one, or the first manager of this run that responds.
import { AppError } from '../../../../shared/errors.ts'
import type { Engine } from '../../../core/docker/engine.ts'
import { engineRequest } from '../../../core/docker/engineRequest.ts'
import type { RunScene, SceneMachine } from '../setupDocument.ts'
import type { RunContext } from './work.ts'

const patienceMs = 5000

/**
 * Throws the first manager's error if none responds, or `swarm.none` if the swarm does not exist yet.
 * @param except the ID of a server that is about to leave
 */
export async function managerEngine(
  { tools, scene, signal }: Pick<RunContext, 'tools' | 'scene' | 'signal'>,
  except?: string,
): Promise<Engine> {
  if (scene.kind === 'join') return tools.connectedEngine(signal)
  const inOrder = managersInside(scene).filter((machine) => machine.id !== except)
  let failure: unknown = new AppError('swarm.none', 'The swarm has not been created yet.')
  let failed = false
  for (const { id, name } of inOrder) {
    const answering = async (limit: AbortSignal): Promise<Engine> => {
      const engine = await tools.host(id).engine(limit)
      await engineRequest(engine, { method: 'GET', path: '/_ping', about: name }, limit)
      return engine
    }
    try {
      // The last manager has no ping timeout, since there is no other to fall back to.
      return await (id === inOrder.at(-1)?.id ? answering(signal) : within(patienceMs, signal, answering))
    } catch (error) {
      if (signal.aborted) throw error
      if (!failed) failure = error
      failed = true
    }
  }
  throw failure
}

/** Connects to all managers in parallel. Always returns at least one promise, which may reject. */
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

/** The manager that created the swarm is listed first. */
export function managersInside(scene: RunScene): readonly SceneMachine[] {
  const inside = scene.machines.filter(
    ({ id, role }) => role === 'manager' && scene.nodeIds[id] !== undefined,
  )
  const first = inside.find(({ id }) => id === scene.first)
  return [...(first === undefined ? [] : [first]), ...inside.filter((each) => each !== first)]
}

/** A dead connection looks healthy until it is used, so requests need a time limit. Throws `timeout`. */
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
    throw new AppError('timeout', `No response within ${limitMs / 1000} s.`, { cause: error })
  }
}
