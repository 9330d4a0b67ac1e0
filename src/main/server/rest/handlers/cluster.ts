// REST handlers for the swarm itself. The result of an action never contains join tokens or unlock keys, so
// these handlers fetch them separately and add them to the response.
import { z } from 'zod'
import { action } from '#shared/actions/index.ts'
import { contract } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { joinRole } from '#shared/model/swarm/swarm.ts'
import { asAppError } from '#shared/rpc/dispatch.ts'
import { actionFields } from '../routeMappings.ts'
import { operationQuery, operationResult, runAction } from '../runActionAndWait.ts'
import { connectionQuery, parseInput, parseQuery, resolveConnection } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

/** Creates a swarm. With autolock, the response includes the unlock key, as in `docker swarm init`. */
export const init: Handler = {
  query: operationQuery,
  body: z.object(actionFields('swarm.init')),
  result: operationResult.extend({ unlockKey: contract.swarm.unlockKey.output.shape.key.optional() }),
  async run(request) {
    const input = parseInput(action, { ...request.body, kind: 'swarm.init' })
    const operation = await runAction(request, input)
    if (input.kind !== 'swarm.init' || !input.autolock) return data(operation)
    const { connectionId } = operation
    try {
      const { key } = await request.client.swarm.unlockKey({ connectionId }, { signal: request.signal })
      return data({ ...operation, unlockKey: key })
    } catch (cause) {
      const { code, message } = asAppError(cause, 'the unlock key')
      throw new AppError(code, `The swarm was created, but its unlock key could not be read. ${message}`, {
        hint: 'To get the key, run “docker swarm unlock-key” on the new manager before Docker restarts.',
        details: { operation: operation.id },
        cause,
      })
    }
  },
}

export const join: Handler = {
  query: operationQuery,
  body: z.object({ ...actionFields('swarm.join'), remoteAddrs: z.union([z.string(), z.array(z.string())]) }),
  result: operationResult,
  async run(request) {
    const given = request.body['remoteAddrs']
    const remoteAddrs = typeof given === 'string' ? [given] : given
    return data(
      await runAction(request, parseInput(action, { ...request.body, remoteAddrs, kind: 'swarm.join' })),
    )
  },
}

const tokenParams = z.object({ role: joinRole })

export const getJoinToken: Handler = {
  params: tokenParams,
  query: connectionQuery,
  result: contract.swarm.joinToken.output,
  async run(request) {
    const { role } = parseInput(tokenParams, { role: request.param('role') })
    const connectionId = await resolveConnection(request)
    return data(await request.client.swarm.joinToken({ connectionId, role }, { signal: request.signal }))
  },
}

export const rotateJoinToken: Handler = {
  params: tokenParams,
  query: operationQuery,
  result: contract.swarm.joinToken.output.extend({ operation: operationResult }),
  async run(request) {
    const { client, param, signal } = request
    const { role } = parseInput(tokenParams, { role: param('role') })
    const connectionId = await resolveConnection(request)
    const operation = await runAction(request, { kind: 'swarm.rotateToken', role })
    return data({ ...(await client.swarm.joinToken({ connectionId, role }, { signal })), operation })
  },
}

/** Only parses the query. The `cluster.events` method validates the values. */
const eventsQuery = connectionQuery
  .extend({ name: z.string(), since: z.string(), limit: z.string().transform(Number) })
  .partial()

export const listEvents: Handler = {
  query: eventsQuery,
  result: contract.cluster.events.output,
  async run(request) {
    const { connection: _, ...filter } = parseQuery(eventsQuery, request)
    const connectionId = await resolveConnection(request)
    return data(await request.client.cluster.events({ connectionId, ...filter }, { signal: request.signal }))
  },
}
