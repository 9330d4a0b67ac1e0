// Abortable GET requests to the Docker API that return JSON or a stream.
import type { IncomingMessage } from 'node:http'
import { AppError } from '../../../shared/errors.ts'
import { ArrayItems } from './arrayItems.ts'
import type { Engine } from './engine.ts'
import { listOf } from './fields.ts'
import { onceMore } from './onceMore.ts'
import type { RepeatedAnswer } from './repeatedAnswer.ts'
import { swarmError } from './swarmError.ts'

export type QueryValue =
  string | number | boolean | readonly string[] | Readonly<Record<string, readonly string[]>>
export interface Question {
  /** For example `/services`. */
  readonly path: string
  readonly query?: Readonly<Record<string, QueryValue>>
  /** Names the requested object in error messages, for example `service web`. */
  readonly about: string
  /** Overrides the default timeout for slow endpoints. */
  readonly patienceMs?: number
}

/** Must exceed 20 s: a manager that starts without a leader waits that long before it reports the error. */
const patience = 25_000

/**
 * Sends a GET request and returns the unvalidated JSON response.
 * @throws AppError `engine.notFound` naming `about`, `swarm.*`, `timeout`, `cancelled`, or any code from toAppError
 */
export async function askJson(engine: Engine, question: Question, signal: AbortSignal): Promise<unknown> {
  const limit = AbortSignal.any([signal, AbortSignal.timeout(question.patienceMs ?? patience)])
  try {
    return await onceMore(() => dial(engine, question, limit, false), limit)
  } catch (error) {
    throw failure(error, question, signal, limit)
  }
}

/**
 * Requests a potentially long list and yields its unvalidated items in batches as they arrive.
 * @param repeated if it detects that the response is unchanged, no items are yielded
 * @throws the same errors as requestJson; `timeout` if Docker stops sending data
 */
export async function askItems(
  engine: Engine,
  question: Question,
  signal: AbortSignal,
  repeated?: RepeatedAnswer,
): Promise<AsyncIterable<readonly unknown[]>> {
  const silence = new AbortController()
  const limit = AbortSignal.any([signal, silence.signal])
  const wait = (): NodeJS.Timeout => setTimeout(() => silence.abort(), question.patienceMs ?? patience)
  const timer = wait()
  try {
    const answer = await onceMore(() => dial(engine, question, limit, true), limit)
    if (isResponse(answer)) return itemsOf(answer)
    throw new AppError('engine.failed', `Docker did not return a list of ${question.about}.`)
  } catch (error) {
    throw failure(error, question, signal, limit)
  } finally {
    clearTimeout(timer)
  }

  async function* itemsOf(stream: IncomingMessage): AsyncGenerator<unknown[]> {
    const items = new ArrayItems()
    const waiting = wait()
    try {
      for await (const piece of stream) {
        if (!Buffer.isBuffer(piece)) continue
        for (const part of repeated?.add(piece) ?? [piece]) {
          const complete = items.add(part)
          if (complete.length > 0) yield complete
        }
        waiting.refresh()
      }
      for (const part of repeated?.end() ?? []) yield items.add(part)
      if (repeated?.isSame === true) return
      yield listOf(items.end(), question.about)
    } catch (error) {
      throw failure(error, question, signal, limit)
    } finally {
      clearTimeout(waiting)
      stream.destroy()
    }
  }
}

/**
 * Sends a GET request and returns the body as a stream. The caller must destroy the stream or abort.
 * @throws the same errors as requestJson, until the response starts
 */
export async function askStream(
  engine: Engine,
  question: Question,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  try {
    const answer = await dial(engine, question, signal, true)
    if (isResponse(answer)) return answer
    throw new AppError('engine.failed', `Docker did not return a stream for ${question.about}.`)
  } catch (error) {
    throw failure(error, question, signal, signal)
  }
}

function dial(engine: Engine, question: Question, signal: AbortSignal, isStream: boolean): Promise<unknown> {
  if (signal.aborted) return Promise.reject(new AppError('cancelled', 'Cancelled.'))
  return new Promise((resolve, reject) => {
    engine.docker.modem.dial(
      {
        path: `${question.path}?`,
        method: 'GET',
        // Pass a copy: docker-modem deletes keys from its options. Without options, the `?` stays in the path.
        options: { ...question.query },
        abortSignal: signal,
        isStream,
        statusCodes: { 200: true },
      },
      (error: unknown, answer: unknown) => {
        if (error === null || error === undefined) resolve(answer)
        else reject(error instanceof Error ? error : new Error('Docker returned an unknown error.'))
      },
    )
  })
}

function failure(error: unknown, question: Question, signal: AbortSignal, limit: AbortSignal): AppError {
  if (signal.aborted) return new AppError('cancelled', 'Cancelled.', { cause: error })
  if (limit.aborted) {
    return new AppError(
      'timeout',
      `Docker did not respond to the request for ${question.about} within ${(question.patienceMs ?? patience) / 1000} s.`,
      { cause: error },
    )
  }
  return swarmError(error, question.about)
}

const isResponse = (answer: unknown): answer is IncomingMessage =>
  typeof answer === 'object' && answer !== null && Symbol.asyncIterator in answer
