// REST: the connected engine's part in a swarm, and the way in for others. Changes answer their operation, which holds
// no token and no key; what a script came for is asked for by name and put beside it.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { action, type ActionKind } from '../../../shared/actions/index.ts'
import { joinRole, type JoinRole } from '../../../shared/model/swarm.ts'
import { asAppError } from '../../../shared/rpc/dispatch.ts'
import { ended } from './ended.ts'
import { checked, chosenConnection, data, type RestAnswer, type RestRequest, type Route } from './route.ts'

const token = '/api/swarm/join-token/:role'

async function act(
  request: RestRequest,
  kind: ActionKind,
  body: Readonly<Record<string, unknown>> = request.body,
): Promise<RestAnswer> {
  return data(await ended(request, checked(action, { ...body, kind }), 0))
}

/** As docker prints it once the swarm is made: without its key an autolocked manager is lost with its next restart. */
async function init(request: RestRequest): Promise<RestAnswer> {
  const wish = checked(action, { ...request.body, kind: 'swarm.init' })
  const operation = await ended(request, wish, 0)
  if (wish.kind !== 'swarm.init' || !wish.autolock) return data(operation)
  const { connectionId } = operation
  try {
    const { key } = await request.client.swarm.unlockKey({ connectionId }, { signal: request.signal })
    return data({ ...operation, unlockKey: key })
  } catch (cause) {
    const { code, message } = asAppError(cause, 'the unlock key')
    throw new AppError(code, `The swarm is made, but its unlock key could not be read. ${message}`, {
      hint: 'Run docker swarm unlock-key on that manager, before its engine is started again.',
      details: { operation: operation.id },
      cause,
    })
  }
}

/** `remoteAddrs` may be one address instead of a list. */
const joinBody = ({ remoteAddrs, ...rest }: Readonly<Record<string, unknown>>): Record<string, unknown> => ({
  ...rest,
  remoteAddrs: typeof remoteAddrs === 'string' ? [remoteAddrs] : remoteAddrs,
})

const named = z.object({ role: joinRole })
const roleIn = ({ param }: RestRequest): JoinRole => checked(named, { role: param('role') }).role

export const clusterRoutes: readonly Route[] = [
  { method: 'POST', path: '/api/swarm/init', run: init },
  {
    method: 'POST',
    path: '/api/swarm/join',
    run: (request) => act(request, 'swarm.join', joinBody(request.body)),
  },
  { method: 'POST', path: '/api/swarm/leave', run: (request) => act(request, 'swarm.leave') },
  { method: 'POST', path: '/api/swarm/unlock', run: (request) => act(request, 'swarm.unlock') },
  {
    method: 'GET',
    path: token,
    run: async (request) => {
      const role = roleIn(request)
      const connectionId = await chosenConnection(request)
      return data(await request.client.swarm.joinToken({ connectionId, role }, { signal: request.signal }))
    },
  },
  {
    method: 'POST',
    path: `${token}/rotate`,
    // The new token is what the script came for; the operation beside it is as everywhere.
    run: async (request) => {
      const { client, signal } = request
      const role = roleIn(request)
      const connectionId = await chosenConnection(request)
      const operation = await ended(request, { kind: 'swarm.rotateToken', role }, 0)
      return data({ ...(await client.swarm.joinToken({ connectionId, role }, { signal })), operation })
    },
  },
]
