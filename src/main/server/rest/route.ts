import type { z } from 'zod'
import type { RestRequest } from './request.ts'
import type { RestResponse } from './response.ts'

type HttpMethod = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

/** The schemas only document the input. Validation is left to `run`, which may need to normalize values first. */
export interface Handler {
  /** Path parameters that are not listed here are plain strings. */
  readonly params?: z.ZodObject
  readonly query?: z.ZodObject
  readonly body?: z.ZodType
  /** Defaults to 1 MiB. */
  readonly maxBodyBytes?: number
  /** The status on success. Defaults to 200. */
  readonly status?: 201
  readonly run: (request: RestRequest) => Promise<RestResponse>
}

export interface Route extends Handler {
  readonly method: HttpMethod
  /** Such as `/api/swarm/services/:service/scale`. */
  readonly path: string
  readonly summary: string
}

/** Builds a handler from the names of the route's path parameters. */
export type Mapping = (params: readonly string[]) => Handler

export function route(method: HttpMethod, path: string, summary: string, handler: Handler | Mapping): Route {
  const params = path.match(/(?<=:)\w+/g) ?? []
  return { method, path, summary, ...(typeof handler === 'function' ? handler(params) : handler) }
}
