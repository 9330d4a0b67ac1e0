// REST: the heartbeat. Responses name only the host of its URL.
import { heartbeatInput } from '../../../shared/model/alwaysOn.ts'
import { checked, data, type Route } from './route.ts'

const path = '/api/heartbeat'

export const heartbeatRoutes: readonly Route[] = [
  {
    method: 'GET',
    path,
    run: async ({ client, signal }) => data(await client.heartbeat.get(undefined, { signal })),
  },
  {
    method: 'PUT',
    path,
    run: async ({ client, body }) => data(await client.heartbeat.set(checked(heartbeatInput, body))),
  },
  {
    method: 'DELETE',
    path,
    run: async ({ client }) => {
      await client.heartbeat.remove()
      return data(null)
    },
  },
  { method: 'POST', path: `${path}/test`, run: async ({ client }) => data(await client.heartbeat.test()) },
]
