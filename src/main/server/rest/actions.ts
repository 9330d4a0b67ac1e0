// REST: any action by its kind, and what it would do. Every action that the program knows can be sent here.
import { z } from 'zod'
import { action } from '../../../shared/actions/index.ts'
import { ended } from './ended.ts'
import { checked, chosenConnection, data, type Route } from './route.ts'

const only = z.object({ dryRun: z.boolean().default(false) })

export const actionRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/api/actions',
    run: async (request) => {
      const { dryRun: asked, ...given } = request.body
      const { dryRun } = checked(only, { dryRun: asked })
      const wish = checked(action, given)
      if (!dryRun) return data(await ended(request, wish, 0))
      const connectionId = await chosenConnection(request)
      const { client, signal } = request
      return data(await client.actions.preview({ connectionId, action: wish }, { signal }))
    },
  },
]
