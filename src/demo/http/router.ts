// Matches requests to routes by method and path, with an optional API version prefix.
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { z } from 'zod'
import { DockerApiError } from '../dockerApiError.ts'
import type { DemoNode } from '../swarmObjectSchemas.ts'
import type { Simulation } from '../simulation.ts'
import { MAX_API_VERSION, MIN_API_VERSION } from './systemResponses.ts'
import { isVersionBelow } from '#shared/util/compareVersions.ts'

export interface RouteContext {
  readonly simulation: Simulation
  /** The node that receives the request. Undefined before a swarm exists. */
  readonly localNode: DemoNode | undefined
  readonly request: IncomingMessage
  readonly response: ServerResponse
  /** The values of the path's wildcards. */
  readonly params: readonly string[]
  readonly query: URLSearchParams
  /**
   * Parses the JSON body.
   * @throws DockerApiError 400
   */
  readonly body: <T>(schema: z.ZodType<T>) => Promise<T>
}

export interface RouteResponse {
  readonly status?: number
  readonly json?: unknown
  /** Serialized JSON. Use an iterable for a long response so that it does not block other requests. */
  readonly raw?: string | Iterable<string>
}
/** A handler returns `streamed` if it writes the response itself. */
export type Handler = (call: RouteContext) => RouteResponse | 'streamed' | Promise<RouteResponse | 'streamed'>
export interface Route {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** `*` matches one path segment. `**` matches several, as in image names. */
  readonly path: string
  readonly handle: Handler
}

export type RouteMatcher = (method: string, path: string) => { handle: Handler; params: readonly string[] }

/** @throws DockerApiError 404 for an unknown route, or 400 for an unsupported API version */
export function createRouter(routes: readonly Route[]): RouteMatcher {
  const compiled = routes.map((route) => ({
    ...route,
    pattern: new RegExp(
      `^${route.path
        .replaceAll('**', '(.+)')
        .replaceAll(/(?<!\.)\*/g, '([^/]+)')
        .replaceAll('(.+)', '(.+)')}$`,
    ),
  }))
  return (method, path) => {
    const plain = withoutVersion(path)
    const routeMethod = method === 'HEAD' ? 'GET' : method
    for (const route of compiled) {
      if (route.method !== routeMethod) continue
      const found = route.pattern.exec(plain)
      if (found) return { handle: route.handle, params: found.slice(1).map(decode) }
    }
    throw new DockerApiError(404, 'page not found')
  }
}

function withoutVersion(path: string): string {
  const found = /^\/v(\d+)\.(\d+)(\/.*)$/.exec(path)
  if (!found) return path
  const [, major = '', minor = '', rest = ''] = found
  const version = `${major}.${minor}`
  if (isVersionBelow(MAX_API_VERSION, version))
    throw new DockerApiError(
      400,
      `client version ${version} is too new. Maximum supported API version is ${MAX_API_VERSION}`,
    )
  if (isVersionBelow(version, MIN_API_VERSION))
    throw new DockerApiError(
      400,
      `client version ${version} is too old. Minimum supported API version is ${MIN_API_VERSION}, please upgrade your client to a newer version`,
    )
  return rest
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    throw new DockerApiError(404, 'page not found')
  }
}

const MAX_BODY_BYTES = 4 * 1024 * 1024

export async function readBody<T>(request: IncomingMessage, schema: z.ZodType<T>): Promise<T> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of request) {
    if (!Buffer.isBuffer(chunk)) continue
    size += chunk.length
    if (size > MAX_BODY_BYTES) throw new DockerApiError(400, 'http: request body too large')
    chunks.push(chunk)
  }
  let json: unknown
  try {
    json = JSON.parse(Buffer.concat(chunks).toString('utf8'))
  } catch {
    throw new DockerApiError(400, size === 0 ? 'EOF' : 'invalid JSON: unexpected input')
  }
  const result = schema.safeParse(json)
  if (result.success) return result.data
  const [issue] = result.error.issues
  throw new DockerApiError(
    400,
    `json: cannot unmarshal ${issue?.path.join('.') ?? 'body'}: ${issue?.message ?? ''}`,
  )
}
