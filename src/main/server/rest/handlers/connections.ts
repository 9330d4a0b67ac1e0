import { contract } from '#shared/contract/index.ts'
import { AppError, type ErrorCode } from '#shared/errors.ts'
import { connectionDraft, type ConnectionDraft } from '#shared/model/connection.ts'
import { splitAddresses } from '#shared/text/sshAddress.ts'
import type { Json } from '#shared/util/json.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { parseInput, type RestRequest } from '../request.ts'
import { data } from '../response.ts'
import type { Handler } from '../route.ts'

const HOST_KEY_TIMEOUT_MS = 6_000
const HOST_KEY_ERRORS = new Set<ErrorCode>(['ssh.hostKeyUnknown', 'ssh.hostKeyChanged', 'ssh.hostKeyRevoked'])

export const add: Handler = {
  body: connectionDraft,
  status: 201,
  result: contract.connections.add.output,
  async run(request) {
    const draft = parseInput(connectionDraft, expandEndpoint(request.body))
    await verifyHostKey(request, draft)
    return data(await request.client.connections.add(draft, { signal: request.signal }))
  },
}

export const update: Handler = {
  body: contract.connections.update.input.omit({ id: true }),
  result: contract.connections.update.output,
  async run({ client, param, signal, body }) {
    const change = parseInput(contract.connections.update.input, { ...expandEndpoint(body), id: param('id') })
    return data(await client.connections.update(change, { signal }))
  },
}

/** Accepts a full address such as `root@10.0.0.1:2222` as the host. */
const expandEndpoint = (body: Json): Json =>
  'endpoint' in body ? { ...body, endpoint: splitAddresses(body['endpoint']) } : body

/**
 * Checks the host key before saving the connection, because a REST client cannot answer a fingerprint prompt
 * later. An unreachable host is saved unchecked, which is safe because every connection attempt also checks
 * the key.
 */
async function verifyHostKey(request: RestRequest, draft: ConnectionDraft): Promise<void> {
  if (draft.endpoint.kind !== 'ssh') return
  const signal = withTimeout(request.signal, HOST_KEY_TIMEOUT_MS)
  try {
    await request.client.connections.test(draft, { signal })
  } catch (error) {
    if (error instanceof AppError && HOST_KEY_ERRORS.has(error.code)) throw error
  }
}
