// REST: the data of a cluster with its backups, and where they are kept. What makes, tests and restores them goes to /api/actions.
import { z } from 'zod'
import { AppError } from '../../../shared/errors.ts'
import { destinationDraft } from '../../../shared/model/backupDestination.ts'
import type { BackupsReading } from '../../../shared/model/backupReading.ts'
import { unreachedOf } from './nodes.ts'
import { checked, chosenConnection, created, data, type Route } from './route.ts'

const path = '/api/backups'
const destinations = `${path}/destinations`
export const backupRoutes: readonly Route[] = [
  {
    method: 'GET',
    path,
    run: async (request) => {
      const { client, signal } = request
      const connectionId = await chosenConnection(request)
      let last: BackupsReading | null = null
      for await (const each of client.backups.read({ connectionId }, { signal })) last = each
      if (last === null) throw new AppError('internal', 'The backups were not read.')
      return {
        kind: 'data',
        data: last.data,
        beside: { unreached: unreachedOf(last.nodes), unsupported: last.unsupported },
      }
    },
  },
  {
    method: 'POST',
    path: `${path}/accept-size`,
    run: async (request) => {
      const { dataId } = checked(z.object({ dataId: z.string() }), request.body)
      const connectionId = await chosenConnection(request)
      return data(await request.client.backups.acceptSize({ connectionId, dataId }))
    },
  },
  {
    method: 'GET',
    path: destinations,
    run: async ({ client }) => data(await client.backups.destinations({})),
  },
  {
    method: 'POST',
    path: destinations,
    run: async ({ client, body }) =>
      created(await client.backups.saveDestination({ ...checked(destinationDraft, body), isNew: true })),
  },
  {
    method: 'DELETE',
    path: `${destinations}/:destination`,
    run: async ({ client, param }) =>
      data(await client.backups.removeDestination({ name: param('destination') })),
  },
]
