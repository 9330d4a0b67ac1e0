// Defines the JSON envelope of REST responses and the HTTP status for each error code. Users' scripts
// depend on both.
import type { ServerResponse } from 'node:http'
import { setImmediate } from 'node:timers/promises'
import type { AppError, ErrorCode } from '#shared/errors.ts'
import type { Fix } from '#shared/fix.ts'
import type { DownloadItem } from '#shared/model/containers/download.ts'
import type { Json } from '#shared/util/json.ts'
import { hints } from '#shared/errors.ts'

export type RestResponse =
  | { readonly kind: 'data'; readonly data: unknown; readonly extra?: Json }
  | { readonly kind: 'document'; readonly body: Json }
  | { readonly kind: 'text'; readonly chunks: AsyncIterable<string> }
  | { readonly kind: 'file'; readonly items: AsyncIterable<DownloadItem> }

/** @param extra fields to add at the top level of the response, next to `data` */
export const data = (value: unknown, extra?: Json): RestResponse => ({
  kind: 'data',
  data: value,
  ...(extra && { extra }),
})

/** Failures to reach a host or Docker are not the caller's fault, so they all map to 502. */
type ConnectionErrorCode = Extract<ErrorCode, `${'ssh' | 'docker' | 'tls'}.${string}`>

/** The HTTP status of each error code. The type makes it a compile error to add a code without a status. */
const statuses: Readonly<Record<Exclude<ErrorCode, ConnectionErrorCode>, number>> = {
  'input.invalid': 400,
  'connection.ambiguous': 400,
  'engine.invalid': 400,
  'image.unresolved': 400,
  'compose.invalid': 400,
  'swarm.tokenRefused': 400,
  'swarm.unlockKeyWrong': 400,
  'rpc.forbidden': 401,
  'access.denied': 403,
  'connection.readOnly': 403,
  'connection.notFound': 404,
  'engine.notFound': 404,
  'setup.notFound': 404,
  'backup.notFound': 404,
  'terminal.notFound': 404,
  'stack.revisionNotFound': 404,
  'rest.unknownRoute': 404,
  'rpc.unknownMethod': 404,
  'rest.methodNotAllowed': 405,
  'engine.conflict': 409,
  'file.changed': 409,
  'volume.inUse': 409,
  'data.atRisk': 409,
  'data.leftBehind': 409,
  'object.inUse': 409,
  'object.name': 409,
  'registry.refused': 400,
  'stack.planGone': 409,
  'stack.blocked': 409,
  'stack.jobRunning': 409,
  'stack.stopped': 409,
  'stack.fileUnchanged': 409,
  'swarm.none': 409,
  'swarm.notManager': 409,
  'swarm.locked': 409,
  'swarm.already': 409,
  'swarm.quorumAtRisk': 409,
  'swarm.oldAddress': 409,
  'swarm.lastManager': 409,
  'nodeLink.none': 409,
  'nodeLink.otherMachine': 409,
  'port.closed': 502,
  'terminal.noShell': 409,
  'terminal.tooMany': 409,
  'setup.running': 409,
  'setup.notReady': 409,
  'backup.damaged': 409,
  // The request was valid, but a node, the swarm or an external service failed.
  'connection.notConnected': 502,
  'link.lost': 502,
  'swarm.noQuorum': 502,
  'swarm.stateDamaged': 502,
  'engine.failed': 502,
  'host.rootNeeded': 502,
  'host.commandFailed': 502,
  'host.noShell': 502,
  'host.otherVersion': 502,
  'standalone.noCompose': 502,
  'build.failed': 502,
  'operation.failed': 502,
  'command.failed': 502,
  'git.failed': 502,
  'git.loginNeeded': 401,
  'git.missing': 502,
  'registry.helperFailed': 502,
  'registry.unreachable': 502,
  'alert.undelivered': 502,
  'backup.destinationFull': 502,
  'backup.destinationRefused': 502,
  'volume.mountFailed': 502,
  internal: 500,
  'desktop.failed': 500,
  'store.failed': 500,
  // Swarmdeck is shutting down or lost its connection to the caller. A retry may succeed.
  cancelled: 503,
  'rpc.disconnected': 503,
  timeout: 504,
}

const isConnectionErrorCode = (code: ErrorCode): code is ConnectionErrorCode =>
  /^(?:ssh|docker|tls)\./.test(code)

export const statusOf = (code: ErrorCode): number => (isConnectionErrorCode(code) ? 502 : statuses[code])

/** Sends `{"success":true,"data":…}`, with `count` for lists. */
export async function sendData(
  response: ServerResponse,
  status: number,
  data: unknown,
  extra: Readonly<Record<string, unknown>> = {},
): Promise<void> {
  if (!Array.isArray(data)) sendJson(response, status, { success: true, data: data ?? null, ...extra })
  else if (data.length <= ITEMS_PER_CHUNK)
    sendJson(response, status, { success: true, data, count: data.length, ...extra })
  else await sendChunks(response, status, JSON_TYPE, toJsonChunks(data, extra))
}

/** Long lists are streamed in chunks to limit memory use. The JSON for 10,000 services takes 10 MB. */
const ITEMS_PER_CHUNK = 100

async function* toJsonChunks(items: readonly unknown[], extra: object): AsyncGenerator<string> {
  for (let from = 0; from < items.length; from += ITEMS_PER_CHUNK) {
    yield (
      (from === 0 ? '{"success":true,"data":[' : ',') +
      JSON.stringify(items.slice(from, from + ITEMS_PER_CHUNK)).slice(1, -1)
    )
    await setImmediate()
  }
  yield `],${JSON.stringify({ count: items.length, ...extra }).slice(1)}\n`
}

/** These default hints refer to highlights in the window. */
function toRestHint({ hint, field }: AppError): string {
  if (hint === hints['input.invalid']) return field ? `Correct the field ${field}.` : 'Correct the request.'
  return hint === hints['compose.invalid'] ? 'Correct the stack file.' : hint
}

function toRestFix(fix: Fix): string | [] {
  if (fix.kind === 'override') return `To continue anyway, send ${fix.field}: true.`
  const keepsImages = fix.kind === 'option' && fix.option === 'keepImages'
  return keepsImages ? 'To keep the running images, send resolveImage: "changed".' : []
}

/** Sends an error as JSON. `fixes`, `field`, `details` and `data` are included only if the error has them. */
export function sendError(
  response: ServerResponse,
  error: AppError & { readonly data?: unknown },
  status = statusOf(error.code),
): void {
  const body = {
    success: false,
    error: error.message,
    code: error.code,
    hint: [toRestHint(error), ...error.fixes.flatMap(toRestFix)].join(' '),
    ...(error.fixes.length > 0 && { fixes: error.fixes }),
    ...(error.field === undefined ? {} : { field: error.field }),
    ...(error.details === undefined ? {} : { details: error.details }),
    ...(error.data === undefined ? {} : { data: error.data }),
  }
  sendJson(response, status, body)
}

const JSON_TYPE = 'application/json'
const COMMON_HEADERS = { 'cache-control': 'no-store', 'x-content-type-options': 'nosniff' } as const
const headersOf = (type: string): Record<string, string> => ({
  'content-type': `${type}; charset=utf-8`,
  ...COMMON_HEADERS,
})

export function sendJson(response: ServerResponse, status: number, body: object): void {
  if (response.headersSent || response.destroyed) {
    response.destroy()
    return
  }
  const text = `${JSON.stringify(body)}\n`
  response.writeHead(status, { ...headersOf(JSON_TYPE), 'content-length': Buffer.byteLength(text) }).end(text)
}

export const sendText = (response: ServerResponse, chunks: AsyncIterable<string>): Promise<void> =>
  sendChunks(response, 200, 'text/plain', chunks)

/**
 * Streams chunks as they arrive. Headers are sent with the first chunk, so that an early failure still gets a
 * normal error response. After a later failure, the caller appends an error line and closes the connection.
 */
async function sendChunks(
  response: ServerResponse,
  status: number,
  type: string,
  chunks: AsyncIterable<string>,
): Promise<void> {
  const iterator = chunks[Symbol.asyncIterator]()
  try {
    let next = await iterator.next()
    response.writeHead(status, headersOf(type))
    response.flushHeaders()
    while (next.done !== true && !response.destroyed) {
      if (!response.write(next.value)) await waitForDrain(response)
      next = await iterator.next()
    }
    response.end()
  } finally {
    await iterator.return?.()
  }
}

/**
 * Headers are sent with the first piece, so that an early failure still gets a normal error response. After a later
 * failure, the connection is closed before `content-length` is reached.
 */
export async function sendFile(response: ServerResponse, items: AsyncIterable<DownloadItem>): Promise<void> {
  let headers = {}
  try {
    for await (const item of items) {
      if (response.destroyed) return
      if (item.kind === 'begin') {
        const name = Buffer.from(item.name).toString('hex').replaceAll(/../g, '%$&')
        headers = {
          ...COMMON_HEADERS,
          'content-type': 'application/octet-stream',
          'content-disposition': `attachment; filename*=UTF-8''${name}`,
          ...(item.bytes !== null && { 'content-length': item.bytes }),
        }
        continue
      }
      if (!response.headersSent) response.writeHead(200, headers)
      if (!response.write(item.base64, 'base64')) await waitForDrain(response)
    }
  } catch (error) {
    if (!response.headersSent) throw error
    return void response.destroy()
  }
  if (!response.headersSent) response.writeHead(200, headers)
  response.end()
}

function waitForDrain(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off('drain', done)
      response.off('close', done)
      resolve()
    }
    response.on('drain', done)
    response.on('close', done)
  })
}
