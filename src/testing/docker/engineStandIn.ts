// A small real HTTP server in the place of an engine, for tests: it keeps one service with versions, and records requests.
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import Dockerode from 'dockerode'
import { toSocketPath } from '../../shared/text/localPath.ts'
import { jsonOf } from '../../main/core/platform/jsonOf.ts'
import type { Engine } from '../../main/core/docker/engine.ts'

export interface Recorded {
  readonly method: string
  /** Without the version that a link of its own puts before it. */
  readonly path: string
  readonly query: URLSearchParams
  readonly registryAuth: string | undefined
  readonly body: unknown
}
export interface Answer {
  readonly status?: number
  /** Sent as JSON; a buffer as it is. */
  readonly body?: unknown
  /** In the place of the body: messages of a stream, a line each. */
  readonly lines?: readonly unknown[]
}

export interface EngineStandIn {
  readonly engine: Engine
  /** For a link of one's own. */
  readonly socketPath: string
  readonly requests: Recorded[]
  close(): Promise<void>
}

export const engineAt = (socketPath: string, apiVersion = '1.45', engineVersion = '26.1'): Engine => ({
  docker: new Dockerode({ socketPath }),
  apiVersion,
  engineVersion,
})

/** `answer` says what each request gets, at once or later; undefined is a 404. */
export async function standInEngine(
  answer: (request: Recorded) => Answer | undefined | Promise<Answer | undefined>,
): Promise<EngineStandIn> {
  const folder = mkdtempSync(join(tmpdir(), 'engine-'))
  const socketPath = toSocketPath(join(folder, 'docker.sock'), process.platform)
  const requests: Recorded[] = []
  const server: Server = createServer((request, response) => {
    void respond(request, response)
  })
  async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const text = await read(request)
    const url = new URL(request.url ?? '/', 'http://engine')
    const auth = request.headers['x-registry-auth']
    const recorded: Recorded = {
      method: request.method ?? '',
      path: decodeURIComponent(url.pathname).replace(/^\/v\d+\.\d+(?=\/)/, ''),
      query: url.searchParams,
      registryAuth: typeof auth === 'string' ? auth : undefined,
      body: text === '' ? undefined : (jsonOf(text) ?? text),
    }
    requests.push(recorded)
    const { status, body, lines } = (await answer(recorded)) ?? {
      status: 404,
      body: { message: 'not found' },
    }
    response.writeHead(status ?? 200, { 'Content-Type': 'application/json' })
    if (Buffer.isBuffer(body)) response.end(body)
    else response.end((lines ?? [body]).map((each) => JSON.stringify(each)).join('\r\n'))
  }
  await new Promise<void>((resolve) => {
    server.listen(socketPath, resolve)
  })
  return {
    engine: engineAt(socketPath),
    socketPath,
    requests,
    close: () =>
      new Promise((resolve) => {
        server.closeAllConnections()
        server.close(() => {
          rmSync(folder, { recursive: true, force: true })
          resolve()
        })
      }),
  }
}

async function read(request: IncomingMessage): Promise<string> {
  let text = ''
  request.setEncoding('utf8')
  for await (const chunk of request) text += String(chunk)
  return text
}
