// The request shapes that Docker's object types have in common.
import type { Engine, EngineRequest } from '../engine.ts'
import { engineRequest } from '../engineRequest.ts'
import { parseList } from '../fieldSchemas.ts'
import { requestJson, type ReadRequest } from '../readRequests.ts'
import { reportWrite } from '../trackWrites.ts'

type Kind = 'service' | 'task' | 'node' | 'network' | 'secret' | 'config' | 'volume' | 'container'
export type Filters = Readonly<Record<string, readonly string[]>>

export interface CallOptions {
  /** Names the object in error messages. The default is like `service web`, or `the services` for a list. */
  readonly about?: string
}

export interface ReadOptions extends CallOptions {
  /** Turns off the default timeout of 25 s, so that only the signal limits the request. */
  readonly noTimeout?: boolean
}

export interface ListOptions extends ReadOptions {
  readonly filters?: Filters | undefined
}

export const pathOf = (kind: Kind, id: string): string => `/${kind}s/${encodeURIComponent(id)}`

/** @param options `about` and `noTimeout`. All other fields are sent as the query. */
export function get(
  engine: Engine,
  path: string,
  defaultAbout: string,
  signal: AbortSignal,
  { about = defaultAbout, noTimeout = false, ...parameters }: ReadOptions = {},
): Promise<unknown> {
  const request = { path, query: toQuery(parameters), about }
  return noTimeout
    ? engineRequest(engine, { method: 'GET', ...request }, signal)
    : requestJson(engine, request, signal)
}

export async function getList(
  engine: Engine,
  path: string,
  defaultAbout: string,
  signal: AbortSignal,
  options: ListOptions = {},
): Promise<unknown[]> {
  return parseList(await get(engine, path, defaultAbout, signal, options), options.about ?? defaultAbout)
}

export async function post(
  engine: Engine,
  request: Omit<EngineRequest, 'method'>,
  signal: AbortSignal,
): Promise<unknown> {
  const response = await engineRequest(engine, { method: 'POST', ...request }, signal)
  reportWrite('POST', request.path, response)
  return response
}

/** @param options `about`. All other fields are sent as the query. */
export async function remove(
  engine: Engine,
  path: string,
  defaultAbout: string,
  signal: AbortSignal,
  { about = defaultAbout, ...parameters }: CallOptions = {},
): Promise<void> {
  await engineRequest(engine, { method: 'DELETE', path, query: toQuery(parameters), about }, signal)
  reportWrite('DELETE', path)
}

/** Omits the parameters that are undefined or false, which is Docker's default for every flag. */
const toQuery = (parameters: Partial<NonNullable<ReadRequest['query']>>): NonNullable<ReadRequest['query']> =>
  Object.fromEntries(
    Object.entries(parameters).flatMap(([name, value]) =>
      value === undefined || value === false ? [] : [[name, value] as const],
    ),
  )
