import type { z } from 'zod'
import type { RestRequest } from './request.ts'
import type { RestResponse } from './response.ts'

type HttpMethod = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

/**
 * The schemas are used only for the OpenAPI document. `run` must validate the request itself, because some
 * routes normalize values before validating them.
 */
export interface Handler {
  /** Path parameters that are not listed here are plain strings. */
  readonly params?: z.ZodObject
  readonly query?: z.ZodObject
  readonly body?: z.ZodType
  /**
   * The schema of the response's `data` field. If the response has no `data` field, use `'text'`, `'file'` or
   * `'document'` instead of a schema.
   */
  readonly result: z.ZodType | Exclude<RestResponse['kind'], 'data'>
  /** The schemas of additional top-level fields in the response. */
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
export type HandlerFactory = (params: readonly string[]) => Handler

export function route(
  method: HttpMethod,
  path: string,
  summary: string,
  handler: Handler | HandlerFactory,
): Route {
  const params = path.match(/(?<=:)\w+/g) ?? []
  return { method, path, summary, ...(typeof handler === 'function' ? handler(params) : handler) }
}
