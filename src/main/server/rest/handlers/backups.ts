import { contract } from '../../../../shared/contract/index.ts'
import { lastOf } from '../../../../shared/util/streams.ts'
import { connectionQuery, resolveConnection } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'
import { listUnreached, unreachedNodes } from './nodes.ts'

export const list: Handler = {
  query: connectionQuery,
  result: contract.backups.read.output.shape.data,
  extra: { unreached: unreachedNodes, unsupported: contract.backups.read.output.shape.unsupported },
  async run(request) {
    const connectionId = await resolveConnection(request)
    const result = await lastOf(request.client.backups.read({ connectionId }, { signal: request.signal }))
    return data(result.data, { unreached: listUnreached(result.nodes), unsupported: result.unsupported })
  },
}
