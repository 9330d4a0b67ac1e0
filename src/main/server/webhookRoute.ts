// Handles `POST /hooks/CLUSTER` from Git servers. The route needs no token and accepts any Host header, so
// a reverse proxy can expose just this path. This is safe because requests are signed and never change the
// cluster directly.
import type { IncomingMessage, ServerResponse } from 'node:http'
import { AppError } from '#shared/errors.ts'
import { sendData, sendError } from './rest/response.ts'
import { readBytes } from './rest/request.ts'
import type { ReceiveWebhook } from '../features/apps/index.ts'

/** Returns the cluster's ID, or null if this is not a webhook path. */
export const parseWebhookPath = (path: string | null): string | null =>
  /^\/hooks\/([\w-]+)\/?$/.exec(path ?? '')?.[1] ?? null

export async function handleWebhook(
  receive: ReceiveWebhook,
  connectionId: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  // Always close the connection. Otherwise the unread body of a rejected request would be parsed as a new one.
  response.setHeader('connection', 'close')
  if (request.method !== 'POST') {
    response.setHeader('allow', 'POST')
    return sendError(response, new AppError('rest.methodNotAllowed', 'Webhooks accept only POST.'))
  }
  if (request.headers.origin !== undefined)
    return sendError(
      response,
      new AppError('rpc.forbidden', 'Webhooks cannot be called from a web page.'),
      403,
    )
  try {
    const result = await receive(connectionId, request.headers, (maxBytes) => readBytes(request, maxBytes))
    await sendData(response, 202, { result })
  } catch (error) {
    if (request.errored !== null) return
    if (!(error instanceof AppError)) throw error
    sendError(response, error, error.code === 'input.invalid' ? 413 : undefined)
  }
}
