// Finds the services that a command names.
import { AppError } from '#shared/errors.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { joinNames } from '#shared/text/strings.ts'
import type { ReaderSession } from './session.ts'

/** The name in the Compose file. */
export const toShortName = (name: string, stack: string): string =>
  name.startsWith(`${stack}_`) ? name.slice(stack.length + 1) : name

export async function findService(session: ReaderSession): Promise<Service> {
  const [service] = await findServices(session)
  if (service === undefined)
    throw new AppError('engine.notFound', `${session.options.stack} has no services.`)
  return service
}

/** Returns all services if the command names none. Throws AppError `engine.notFound` for an unknown stack or service. */
export async function findServices({
  client,
  connectionId,
  options,
  startDeadline,
}: ReaderSession): Promise<Service[]> {
  const { stack, services: names } = options
  const { members } = await client.stacks.get({ connectionId, stack }, { signal: startDeadline() })
  if (names.length === 0) return members
  return [...new Set(names)].map((name) => {
    const found =
      members.find((each) => each.name === `${stack}_${name}`) ?? members.find((each) => each.name === name)
    if (found !== undefined) return found
    const known = members.map((each) => toShortName(each.name, stack))
    throw new AppError('engine.notFound', `${stack} has no service ${name}.`, {
      hint: `It has ${joinNames(known, 20)}. A new service needs swarmdeck up first.`,
    })
  })
}
