import type { z } from 'zod'
import type { RestRequest } from './request.ts'
import type { RestResponse } from './response.ts'

type HttpMethod = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

/** The schemas only document the route. Validation is left to `run`, which may need to normalize values first. */
export interface Handler {
  /** Path parameters that are not listed here are plain strings. */
  readonly params?: z.ZodObject
  readonly query?: z.ZodObject
  readonly body?: z.ZodType
  /** The schema of `data` in the response, or the kind of a response that has no envelope. */
  readonly result: z.ZodType | Exclude<RestResponse['kind'], 'data'>
  /** The response fields next to `data`. */
  readonly extra?: z.ZodRawShape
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
