// Chooses a new app's published port if Docker must not assign it.
import type { Service } from '#shared/model/swarm/service.ts'
import { getDockerMessage } from '#core/docker/toAppError.ts'

/** The range from which Docker assigns ports. */
const FIRST_PORT = 30_000
const LAST_PORT = 32_767

export function findFreePort(services: readonly Service[]): number {
  const used = new Set(services.flatMap(({ ports }) => ports.map(({ published }) => published)))
  let port = FIRST_PORT
  while (used.has(port)) port += 1
  return port
}

/** Tries the following ports too, because another service can take the planned port during the build. */
export async function createOnFreePort<T>(planned: number, create: (port: number) => Promise<T>): Promise<T> {
  for (let port = planned; ; port += 1) {
    try {
      return await create(port)
    } catch (error) {
      if (port >= LAST_PORT || !getDockerMessage(error).includes(`port '${port}' is already in use`))
        throw error
    }
  }
}
