// Sends raw Docker API requests. Features use the typed calls in `api` instead.
import { tryParseJson } from '../platform/tryParseJson.ts'
import { retryOnce } from './retryOnce.ts'
import { toSwarmError } from './swarmError.ts'
import type { Engine, EngineRequest } from './engine.ts'

/** Returns the parsed JSON response. Errors are converted by `toSwarmError`. */
export async function engineRequest(
  engine: Engine,
  request: EngineRequest,
  signal: AbortSignal,
): Promise<unknown> {
  try {
    return await rawRequest(engine, request, signal)
  } catch (error) {
    throw toSwarmError(error, request.about)
  }
}

/** Like engineRequest, but rejects with Docker's original error. */
export async function rawRequest(
  engine: Engine,
  request: EngineRequest,
  signal: AbortSignal,
): Promise<unknown> {
  signal.throwIfAborted()
  if (request.method === 'GET') return retryOnce(() => dial(engine, request, signal), signal)
  return dial(engine, (await engine.intercept?.(request, signal)) ?? request, signal)
}

function dial(engine: Engine, request: EngineRequest, signal: AbortSignal): Promise<unknown> {
  const { method, path, query, body, registryAuth } = request
  return new Promise((resolve, reject) => {
    engine.docker.modem.dial(
      {
        method,
        path: `${path}?`,
        // If `_body` is missing, docker-modem sends the whole `options` object as the request body. Passing
        // an empty `_body` makes it send no body.
        options: { _query: query ?? {}, _body: body ?? {} },
        abortSignal: signal,
        statusCodes: { 200: true, 201: true, 204: true },
        ...(registryAuth === undefined ? {} : { authconfig: { base64: registryAuth } }),
      },
      (error: unknown, response: unknown) => {
        if (error === null || error === undefined) resolve(response)
        else reject(error instanceof Error ? error : new Error('the request failed', { cause: error }))
      },
    )
  })
}

/** Parses newline-delimited JSON, which docker-modem returns as bytes because it is not one JSON document. */
export const parseJsonMessages = (response: unknown): unknown[] =>
  response instanceof Uint8Array ? Buffer.from(response).toString().split('\n').map(tryParseJson) : [response]
