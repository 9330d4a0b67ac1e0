// Picks the manager that receives the setup's Docker API requests. An existing swarm uses the manager that
// Swarmdeck is connected to. A new swarm uses the first manager that responds.
import { AppError } from '#shared/errors.ts'
import type { Engine } from '#core/docker/engine.ts'
import { pingEngine } from '#core/docker/api/system.ts'
import type { RunSpec, MachineSpec } from '../setupDocument.ts'
import type { RunContext } from './stepHandler.ts'
import { runWithTimeout } from '#shared/util/withTimeout.ts'

const PING_TIMEOUT_MS = 5000

/**
 * If no manager responds, throws the error from the first manager. Throws AppError `swarm.none`
 * if the swarm does not exist yet.
 * @param except the ID of a server to skip, because it is still joining or is about to leave
 */
export async function selectManager(
  { tools, spec, signal }: Pick<RunContext, 'tools' | 'spec' | 'signal'>,
  except?: string,
): Promise<Engine> {
  if (spec.kind === 'join') return tools.connectedEngine(signal)
  const inOrder = joinedManagers(spec).filter((machine) => machine.id !== except)
  let failure: unknown = new AppError('swarm.none', 'The swarm has not been created yet.')
  let failed = false
  for (const { id, name } of inOrder) {
    const ping = async (deadline: AbortSignal): Promise<Engine> => {
      const engine = await tools.host(id).engine(deadline)
      await pingEngine(engine, deadline, { about: name, noTimeout: true })
      return engine
    }
    try {
      // Ping the last manager without a timeout, because there is no manager left to try.
      return await (id === inOrder.at(-1)?.id ? ping(signal) : runWithTimeout(signal, PING_TIMEOUT_MS, ping))
    } catch (error) {
      if (signal.aborted) throw error
      if (!failed) failure = error
      failed = true
    }
  }
  throw failure
}

/**
 * Connects in parallel to all managers that have joined, and returns one promise per connection. The list is
 * never empty, but any of its promises may reject.
 */
export function managerEngines({
  tools,
  spec,
  signal,
}: Pick<RunContext, 'tools' | 'spec' | 'signal'>): ReadonlyArray<Promise<Engine>> {
  const joined = joinedManagers(spec)
  return spec.kind === 'join' || joined.length === 0
    ? [selectManager({ tools, spec, signal })]
    : joined.map(({ id }) => tools.host(id).engine(signal))
}

/** Lists the managers that have already joined, starting with the manager that created the swarm. */
export function joinedManagers(spec: RunSpec): readonly MachineSpec[] {
  const joined = spec.machines.filter(({ id, role }) => role === 'manager' && spec.nodeIds[id] !== undefined)
  const first = joined.find(({ id }) => id === spec.first)
  return [...(first === undefined ? [] : [first]), ...joined.filter((each) => each !== first)]
}
