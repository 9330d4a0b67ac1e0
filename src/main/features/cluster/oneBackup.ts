// One backup a swarm at a time, whichever of its connections asks: two managers down at once may take the majority.
import { AppError } from '../../../shared/errors.ts'

/** The manager that is being copied, by swarm. */
const underWay = new Map<string, string>()

/** Errors: `engine.conflict` while a manager of that swarm is being copied from here. */
export function refuseSecond(swarmId: string): void {
  const name = underWay.get(swarmId)
  if (name === undefined) return
  throw new AppError('engine.conflict', `A backup of this swarm is being made already, on ${name}.`, {
    hint: 'With two managers down at once the swarm may decide nothing. Wait until it has ended, then try again.',
  })
}

/** Holds the swarm's turn from the first step to the last, however it ends. Errors: as `refuseSecond`. */
export async function* inTurn<T>(
  swarmId: string,
  name: string,
  steps: () => AsyncIterable<T>,
): AsyncGenerator<T> {
  refuseSecond(swarmId)
  underWay.set(swarmId, name)
  try {
    yield* steps()
  } finally {
    underWay.delete(swarmId)
  }
}
