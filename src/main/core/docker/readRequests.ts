// Abortable GET requests to the Docker API that return JSON or a stream.
import type { IncomingMessage } from 'node:http'
import { AppError } from '#shared/errors.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { JsonArrayParser } from './jsonArrayParser.ts'
import type { Engine, QueryValue } from './engine.ts'
import { parseList } from './fieldSchemas.ts'
import { retryOnce } from './retryOnce.ts'
import type { ResponseComparer } from './responseComparer.ts'
import { toSwarmError } from './swarmError.ts'

export interface ReadRequest {
  /** For example `/services`. */
  readonly path: string
  readonly query?: Readonly<Record<string, QueryValue>>
  /** Names the requested object in error messages, for example `service web`. */
  readonly about: string
  /** Set this if the endpoint needs more time than the default timeout allows. */
  readonly timeoutMs?: number
}

/**
 * Must exceed 20 s. A manager that has just started waits up to 20 s for a leader before returning a "no
 * leader" error.
 */
const DEFAULT_TIMEOUT_MS = 25_000

/**
 * Sends a GET request and returns the unvalidated JSON response.
 * @throws AppError `engine.notFound`, `swarm.*`, `timeout`, `cancelled`, or any code from `toAppError`
 */
export async function requestJson(
  engine: Engine,
  request: ReadRequest,
  signal: AbortSignal,
): Promise<unknown> {
  const deadline = withTimeout(signal, request.timeoutMs ?? DEFAULT_TIMEOUT_MS)
  try {
    return await retryOnce(() => dial(engine, request, deadline, false), deadline)
  } catch (error) {
    throw toRequestError(error, request, signal, deadline)
  }
}

/**
 * Requests a potentially long list and yields its unvalidated items in batches as they arrive.
 * @param comparer compares the response with the previous response. If they match, no items are yielded.
 * @throws the same errors as `requestJson`, including `timeout` if Docker stops sending data mid-response
 */
export async function requestItems(
  engine: Engine,
  request: ReadRequest,
  signal: AbortSignal,
  comparer?: ResponseComparer,
): Promise<AsyncIterable<readonly unknown[]>> {
  const idle = new AbortController()
  const deadline = AbortSignal.any([signal, idle.signal])
  const startTimer = (): NodeJS.Timeout =>
    setTimeout(() => idle.abort(), request.timeoutMs ?? DEFAULT_TIMEOUT_MS)
  const timer = startTimer()
  try {
    const response = await retryOnce(() => dial(engine, request, deadline, true), deadline)
    if (isResponse(response)) return readItems(response)
    throw new AppError('engine.failed', `Docker did not return a list of ${request.about}.`)
  } catch (error) {
    throw toRequestError(error, request, signal, deadline)
  } finally {
    clearTimeout(timer)
  }

  async function* readItems(stream: IncomingMessage): AsyncGenerator<unknown[]> {
    const items = new JsonArrayParser()
    const idleTimer = startTimer()
    try {
      for await (const chunk of stream) {
        if (!Buffer.isBuffer(chunk)) continue
        for (const part of comparer?.add(chunk) ?? [chunk]) {
          const parsedItems = items.add(part)
          if (parsedItems.length > 0) yield parsedItems
        }
        idleTimer.refresh()
      }
      for (const part of comparer?.end() ?? []) yield items.add(part)
      if (comparer?.isSame === true) return
      yield parseList(items.end(), request.about)
    } catch (error) {
      throw toRequestError(error, request, signal, deadline)
    } finally {
      clearTimeout(idleTimer)
      stream.destroy()
    }
  }
}

/**
 * Sends a GET request and returns the body as a stream. The caller must destroy the stream or abort the
 * signal.
 * @throws the same errors as `requestJson` if the request fails before the response starts
 */
export async function requestStream(
  engine: Engine,
  request: ReadRequest,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  try {
    const response = await dial(engine, request, signal, true)
    if (isResponse(response)) return response
    throw new AppError('engine.failed', `Docker did not return a stream for ${request.about}.`)
  } catch (error) {
    throw toRequestError(error, request, signal, signal)
  }
}

function dial(
  engine: Engine,
  request: ReadRequest,
  signal: AbortSignal,
  isStream: boolean,
): Promise<unknown> {
  if (signal.aborted) return Promise.reject(new AppError('cancelled', 'Cancelled.'))
  return new Promise((resolve, reject) => {
    engine.docker.modem.dial(
      {
        path: `${request.path}?`,
        method: 'GET',
        // docker-modem deletes keys from `options`, so pass a copy. An empty object is still required:
        // without it, docker-modem leaves a trailing `?` in the path.
        options: { ...request.query },
        abortSignal: signal,
        isStream,
        statusCodes: { 200: true },
      },
      (error: unknown, response: unknown) => {
        if (error === null || error === undefined) resolve(response)
        else reject(error instanceof Error ? error : new Error('Docker returned an unknown error.'))
      },
    )
  })
}

function toRequestError(
  error: unknown,
  request: ReadRequest,
  signal: AbortSignal,
  deadline: AbortSignal,
): AppError {
  if (signal.aborted) return new AppError('cancelled', 'Cancelled.', { cause: error })
  if (deadline.aborted) {
    return new AppError(
      'timeout',
      `Docker did not respond to the request for ${request.about} within ${(request.timeoutMs ?? DEFAULT_TIMEOUT_MS) / 1000} s.`,
      { cause: error },
    )
  }
  return toSwarmError(error, request.about)
}

export const isResponse = (response: unknown): response is IncomingMessage =>
  typeof response === 'object' && response !== null && Symbol.asyncIterator in response
