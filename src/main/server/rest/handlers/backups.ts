import { contract } from '#shared/contract/index.ts'
import { lastOf } from '#shared/util/streams.ts'
import { connectionQuery, parseQuery, resolveConnection } from '../request.ts'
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

const fileQuery = contract.backups.files.input.omit({ connectionId: true })
const folderQuery = fileQuery.extend({ path: fileQuery.shape.path.default('/') })

export const files: Handler = {
  query: folderQuery.extend(connectionQuery.shape),
  result: contract.backups.files.output,
  async run(request) {
    const input = { ...parseQuery(folderQuery, request), connectionId: await resolveConnection(request) }
    return data(await request.client.backups.files(input, { signal: request.signal }))
  },
}

export const download: Handler = {
  query: fileQuery.extend(connectionQuery.shape),
  result: 'file',
  async run(request) {
    const input = { ...parseQuery(fileQuery, request), connectionId: await resolveConnection(request) }
    return { kind: 'file', items: request.client.backups.download(input, { signal: request.signal }) }
  },
}
