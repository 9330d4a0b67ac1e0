// Finds the route for a REST request, runs it and sends the response. `webServer.ts` has already checked the
// token and the Host and Origin headers.
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { asAppError } from '#shared/rpc/dispatch.ts'
import { recordOf, textOf } from '#shared/util/json.ts'
import type { Log } from '#core/deps.ts'
import { readBody } from './request.ts'
import { type RestResponse, sendData, sendError, sendFile, sendJson, sendText } from './response.ts'
import type { Route } from './route.ts'
import { routes } from './routes.ts'

/** Never rejects, because every error is sent to the client as a response. */
export async function handleRestRequest(
  client: Client,
  log: Log,
  request: IncomingMessage,
  response: ServerResponse,
  url: URL,
): Promise<void> {
  const disconnected = new AbortController()
  response.once('close', () => disconnected.abort())
  try {
    const { route, params } = findRoute(
      request.method === 'HEAD' ? 'GET' : (request.method ?? ''),
      url.pathname,
    )
    const result = await route.run({
      client,
      query: url.searchParams,
      param: (name) => params[name] ?? '',
      body: route.method === 'GET' ? {} : await readBody(request, route.maxBodyBytes),
      signal: disconnected.signal,
    })
    const page = route.method === 'GET' ? paginate(result, url.searchParams) : result
    if (page.kind === 'text') await sendText(response, page.chunks)
    else if (page.kind === 'file') await sendFile(response, page.items)
    else if (page.kind === 'document') sendJson(response, 200, page.body)
    else await sendData(response, route.status ?? 200, page.data, page.extra)
  } catch (error) {
    if (disconnected.signal.aborted) return
    const appError = asAppError(error, `${request.method} ${url.pathname}`)
    // The RPC client already logs unexpected errors from API methods. Log only errors from the route's own
    // code.
    if (appError !== error) log('error', appError.message, { error })
    if (error instanceof MethodNotAllowed) response.setHeader('allow', error.allowed.join(', '))
    // Close the connection if part of the body is unread. Otherwise the rest would be parsed as a new request.
    if (!request.complete) response.setHeader('connection', 'close')
    if (!response.headersSent) return sendError(response, appError)
    response.end(`# ${appError.message} ${appError.hint}\n`, () => response.destroy())
  }
}

/** An HTTP 405 error. `allowed` lists the supported methods for the response's Allow header. */
class MethodNotAllowed extends AppError {
  readonly allowed: readonly string[]
  constructor(method: string, path: string, allowed: readonly string[]) {
    super('rest.methodNotAllowed', `${path} does not support ${method}.`)
    this.allowed = allowed
  }
}

function findRoute(
  method: string,
  path: string,
): { readonly route: Route; readonly params: Readonly<Record<string, string>> } {
  const segments = splitPath(path)
  const pathMatches = routes.flatMap((route) => {
    const params = match(route.path.split('/').slice(1), segments)
    return params === null ? [] : [{ route, params }]
  })
  const methodMatch = pathMatches.find(({ route }) => route.method === method)
  if (methodMatch !== undefined) return methodMatch
  if (pathMatches.length > 0) {
    throw new MethodNotAllowed(
      method,
      path,
      pathMatches.map(({ route }) => route.method),
    )
  }
  throw new AppError('rest.unknownRoute', `The route ${path} does not exist in this version of Swarmdeck.`)
}

function splitPath(path: string): readonly string[] {
  try {
    return path.replace(/\/$/, '').split('/').slice(1).map(decodeURIComponent)
  } catch (cause) {
    throw new AppError('input.invalid', 'The path is not correctly URL-encoded.', { cause })
  }
}

function match(pattern: readonly string[], segments: readonly string[]): Record<string, string> | null {
  if (pattern.length !== segments.length) return null
  const params: Record<string, string> = {}
  for (const [index, expected] of pattern.entries()) {
    const segment = segments[index] ?? ''
    if (expected.startsWith(':') && segment !== '') params[expected.slice(1)] = segment
    else if (expected !== segment) return null
  }
  return params
}

/**
 * Returns one page of a list. `?limit=N` sets the page size, and `?after` takes the `next` value from the
 * previous page. Returns the response unchanged if it is not a list or if neither parameter is set.
 * Throws AppError `input.invalid` if the limit is invalid or the `after` item is no longer in the list.
 */
function paginate(response: RestResponse, query: URLSearchParams): RestResponse {
  const [limit, after] = [query.get('limit'), query.get('after')]
  if (response.kind !== 'data' || !Array.isArray(response.data) || (limit === null && after === null))
    return response
  const all: readonly unknown[] = response.data
  const pageSize = limit === null ? all.length : Number(limit)
  if (limit !== null && !/^[1-9]\d*$/.test(limit))
    throw new AppError('input.invalid', 'Enter a whole number of 1 or more.', { field: 'limit' })
  const from = after === null ? 0 : all.findIndex((item, index) => cursorOf(item, index) === after) + 1
  if (after !== null && from === 0)
    throw new AppError('input.invalid', `The item “${after}” is no longer in this list.`, {
      field: 'after',
      hint: 'Start again from the first page, without the "after" parameter.',
    })
  const data = all.slice(from, from + pageSize)
  if (from + pageSize >= all.length) return { ...response, data }
  return { ...response, data, extra: { ...response.extra, next: cursorOf(data.at(-1), from + pageSize - 1) } }
}

function cursorOf(item: unknown, index: number): string {
  const { id, name } = recordOf(item)
  return textOf(id) || textOf(name) || String(index + 1)
}
