// A fake Docker Engine API server for unit tests. It records every request and returns the responses that the
// test defines.
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import Dockerode from 'dockerode'
import { DockerApiError } from '../../demo/dockerApiError.ts'
import type { Engine } from '#core/docker/engine.ts'
import { tryParseJson } from '#core/platform/tryParseJson.ts'
import { toSocketPath } from '#shared/text/localPath.ts'

export interface FakeRequest {
  readonly method: string
  /** Decoded, without the API version prefix. */
  readonly path: string
  readonly query: URLSearchParams
  /** The path as it was sent, followed by the decoded query. */
  readonly url: string
  readonly headers: IncomingHttpHeaders
  readonly registryAuth: string | undefined
  readonly body: unknown
}

export interface FakeResponse {
  readonly status?: number
  readonly headers?: Readonly<Record<string, string>>
  /** Sent as JSON, unless it is a buffer. */
  readonly body?: unknown
  /** A stream of JSON messages, sent instead of the body. */
  readonly lines?: readonly unknown[]
  /** Closes the connection without responding. */
  readonly disconnect?: boolean
}

/**
 * A handler can return undefined to pass the request on to the next handler. If it throws a `DockerApiError`,
 * the client gets an error response. Any other exception fails the test run.
 */
export type FakeHandler = (
  request: FakeRequest,
) => FakeResponse | undefined | Promise<FakeResponse | undefined>

export const errorResponse = (status: number, message: string): FakeResponse => ({
  status,
  body: { message },
})

/** Responds to GET requests with a fixed body for each path. */
export const bodiesByPath =
  (bodies: Readonly<Record<string, unknown>>): FakeHandler =>
  ({ method, path }) =>
    method === 'GET' && path in bodies ? { body: bodies[path] } : undefined

/** Responds to the requests that open a connection and keep it alive. */
export const handshake = bodiesByPath({
  '/_ping': Buffer.from('OK'),
  '/version': { Version: '28.5.1', ApiVersion: '1.51', MinAPIVersion: '1.24' },
  '/info': { Name: 'fake', Swarm: { LocalNodeState: 'locked', ControlAvailable: false } },
})

export const engineAt = (socketPath: string, apiVersion = '1.45', engineVersion = '26.1'): Engine => ({
  docker: new Dockerode({ socketPath }),
  apiVersion,
  engineVersion,
})

/**
 * Offers each request to `intercept`, then to the stubs, and then to the handler given to the constructor.
 * If none of them handles the request, the response is a 404.
 */
export class FakeEngine {
  readonly socketPath = toSocketPath(
    join(tmpdir(), `engine-${randomBytes(8).toString('hex')}.sock`),
    process.platform,
  )
  readonly engine = engineAt(this.socketPath)
  /** Transport tests attach their own connections to this server instead of calling `listen`. */
  readonly server = createServer((request, response) => void this.#serve(request, response))
  readonly requests: FakeRequest[] = []
  intercept: FakeHandler = () => undefined
  readonly #stubs = new Map<string, ReturnType<FakeHandler>>()
  readonly #eventStreams = new Set<ServerResponse>()
  readonly #handler: FakeHandler

  constructor(handler: FakeHandler = () => undefined) {
    this.#handler = handler
  }

  async listen(): Promise<this> {
    await once(this.server.listen(this.socketPath), 'listening')
    return this
  }

  /** Sets the response for one path. Pass a promise to delay the response. */
  stub(path: string, response: ReturnType<FakeHandler>): void {
    this.#stubs.set(path, response)
  }

  urls(): string[] {
    return this.requests.map(({ url }) => url)
  }

  postsTo(path: string): FakeRequest[] {
    return this.requests.filter((request) => request.method === 'POST' && request.path === path)
  }

  /** All requests except GET, such as `POST /nodes/id-node3/update`. */
  changes(): string[] {
    return this.requests
      .filter(({ method }) => method !== 'GET')
      .map(({ method, path }) => `${method} ${path}`)
  }

  /** Sends an event to every client that is subscribed to `/events`. */
  emit(event: object): void {
    for (const stream of this.#eventStreams) stream.write(`${JSON.stringify(event)}\n`)
  }

  /** Drops all `/events` connections, as a restart of Docker would. */
  dropStreams(): void {
    for (const stream of this.#eventStreams) stream.destroy()
  }

  readonly close = (): Promise<void> =>
    new Promise((resolve) => {
      this.server.close(() => resolve())
      this.server.closeAllConnections()
    })

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const content = await text(incoming).catch(() => null)
    // The client aborted the upload.
    if (content === null) return
    const request = parseRequest(incoming, content)
    this.requests.push(request)
    if (request.path === '/events' && !request.query.has('until')) {
      response.writeHead(200).flushHeaders()
      this.#eventStreams.add(response)
      response.on('close', () => this.#eventStreams.delete(response))
      return
    }
    const { status = 200, headers, body, lines = [body], disconnect } = await this.#respond(request)
    if (disconnect) return void response.destroy()
    response.writeHead(status, { 'Content-Type': 'application/json', ...headers })
    response.end(Buffer.isBuffer(body) ? body : lines.map((line) => JSON.stringify(line)).join('\r\n'))
  }

  async #respond(request: FakeRequest): Promise<FakeResponse> {
    try {
      return (
        (await this.intercept(request)) ??
        (await this.#stubs.get(request.path)) ??
        (await this.#handler(request)) ??
        errorResponse(404, 'not found')
      )
    } catch (error) {
      if (error instanceof DockerApiError) return errorResponse(error.status, error.message)
      throw error
    }
  }
}

export const fakeEngine = (handler?: FakeHandler): Promise<FakeEngine> => new FakeEngine(handler).listen()

function parseRequest({ method = '', url = '/', headers }: IncomingMessage, content: string): FakeRequest {
  const { pathname, search, searchParams } = new URL(url, 'http://engine')
  return {
    method,
    path: decodeURIComponent(pathname).replace(/^\/v\d+\.\d+(?=\/)/, ''),
    query: searchParams,
    url: pathname + decodeURIComponent(search),
    headers,
    registryAuth: headers['x-registry-auth']?.toString(),
    body: content === '' ? undefined : (tryParseJson(content) ?? content),
  }
}
