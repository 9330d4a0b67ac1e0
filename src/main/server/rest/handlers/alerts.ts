import { z } from 'zod'
import { contract } from '#shared/contract/index.ts'
import { firstOf } from '#shared/util/streams.ts'
import { connectionQuery, parseQuery, resolveConnection } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

const listQuery = connectionQuery.extend({ state: z.enum(['open', 'resolved', 'all']).default('all') })

export const list: Handler = {
  query: listQuery,
  result: contract.alerts.watch.output,
  async run(request) {
    const { client, signal } = request
    const { state } = parseQuery(listQuery, request)
    const connectionId = await resolveConnection(request)
    const alerts = await firstOf(client.alerts.watch({ connectionId }, { signal }))
    return data(alerts.filter(({ endedAt }) => state === 'all' || (endedAt === null) === (state === 'open')))
  },
}
