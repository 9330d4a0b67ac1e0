// `POST /hooks/CLUSTER`, which Git servers call. It takes no token and any Host, so that a reverse proxy can pass on this path alone
// under a public name: the signature says who calls, and a delivery changes nothing.
import type { IncomingMessage, ServerResponse } from 'node:http'
import { AppError } from '../../shared/errors.ts'
import { sendData, sendError } from './rest/response.ts'
import { readBytes } from './rest/request.ts'
import type { ReceiveWebhook } from '../features/apps/index.ts'

/** The id of the cluster; null where it is another path. */
export const webhookAt = (path: string | null): string | null =>
  /^\/hooks\/([\w-]+)\/?$/.exec(path ?? '')?.[1] ?? null

export async function answerWebhook(
  receive: ReceiveWebhook,
  connectionId: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  // What is left of a refused body must not be taken for the next request.
  response.setHeader('connection', 'close')
  if (request.method !== 'POST') {
    response.setHeader('allow', 'POST')
    return sendError(response, new AppError('rest.methodNotAllowed', 'A webhook takes POST only.'))
  }
  if (request.headers.origin !== undefined)
    return sendError(response, new AppError('rpc.forbidden', 'A webhook is not called from a page.'), 403)
  try {
    const result = await receive(connectionId, request.headers, (most) => readBytes(request, most))
    await sendData(response, 202, { result })
  } catch (error) {
    if (request.errored !== null) return
    if (!(error instanceof AppError)) throw error
    sendError(response, error, error.code === 'input.invalid' ? 413 : undefined)
  }
}
