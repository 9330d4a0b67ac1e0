// REST: the alerts of a cluster, and the rules that raise them.
import { z } from 'zod'
import { checked, chosenConnection, data, firstOf, type Route } from './route.ts'

const filter = z.object({ state: z.enum(['open', 'resolved', 'all']).default('all') })

export const alertRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/alerts',
    run: async (request) => {
      const { client, query, signal } = request
      const { state } = checked(filter, { state: query.get('state') ?? undefined })
      const connectionId = await chosenConnection(request)
      const alerts = await firstOf(client.alerts.watch({ connectionId }, { signal }))
      return data(
        alerts.filter(({ endedAt }) => state === 'all' || (endedAt === null) === (state === 'open')),
      )
    },
  },
  {
    method: 'GET',
    path: '/api/alerts/rules',
    run: async ({ client, signal }) => data((await client.alerts.rules(undefined, { signal })).rules),
  },
]
