import { contract } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { metricsRange } from '#shared/model/metrics.ts'
import { connectionQuery, parseQuery, resolveConnection } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'
import { namedMetrics, readNamedMetrics } from '../../clusterMetrics.ts'
import { unreachedNodes } from './nodes.ts'

export const current: Handler = {
  query: connectionQuery,
  result: namedMetrics,
  extra: { unreached: unreachedNodes },
  async run(request) {
    const connectionId = await resolveConnection(request)
    const { unreached, ...metrics } = await readNamedMetrics(request.client, connectionId, request.signal)
    return data(metrics, { unreached })
  },
}

const historyQuery = connectionQuery.extend({ range: metricsRange.default('1h') })

export const history = (kind: 'node' | 'service'): Handler => ({
  query: historyQuery,
  result: contract.metrics.history.output,
  async run(request) {
    const { client, param, signal } = request
    const { range } = parseQuery(historyQuery, request)
    const connectionId = await resolveConnection(request)
    const read = async (id: string) =>
      data(await client.metrics.history({ connectionId, subject: { kind, id }, range }, { signal }))
    return read(param(kind)).catch(async (error: unknown) => {
      if (!(error instanceof AppError) || error.code !== 'engine.notFound') throw error
      // Only Docker can resolve a shortened ID.
      const { id } =
        kind === 'node'
          ? await client.nodes.get({ connectionId, node: param(kind) }, { signal })
          : await client.services.get({ connectionId, service: param(kind) }, { signal })
      return read(id)
    })
  },
})
