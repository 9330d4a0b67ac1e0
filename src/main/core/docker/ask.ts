// The one way the read verbs ask the engine: a GET answered with JSON, or a GET answered with a stream, both abortable.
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
  /** As in `/services`. */
  readonly path: string
  readonly query?: Readonly<Record<string, QueryValue>>
  /** Names what is asked for in an error, as in `service web`. */
  readonly about: string
  /** For what takes an engine long to find out; milliseconds. */
  readonly patienceMs?: number
}

/**
 * An engine that says nothing for so long is as good as gone; milliseconds. A manager that starts without a leader waits
 * 20 s for one before it says that there is none.
 */
const patience = 25_000

/**
 * One GET, its JSON answer unparsed by any record.
 * @throws AppError `engine.notFound` naming `about`, `swarm.*`, `timeout`, `cancelled`, or what toAppError makes of it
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
 * One GET of a list that may be long: its items come as they arrive, unparsed by any record, and are never held all at once.
 * @param repeated where it finds the answer before again, there are no items
 * @throws as askJson; `timeout` where the engine falls silent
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
    throw new AppError('engine.failed', `The engine gave no list of ${question.about}.`)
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
 * One GET whose body is read as it comes. The caller destroys the stream, or aborts.
 * @throws as askJson, until the answer begins
 */
export async function askStream(
  engine: Engine,
  question: Question,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  try {
    const answer = await dial(engine, question, signal, true)
    if (isResponse(answer)) return answer
    throw new AppError('engine.failed', `The engine gave no stream for ${question.about}.`)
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
        // The modem deletes from its options, and an empty set of them would stay in the path
        options: { ...question.query },
        abortSignal: signal,
        isStream,
        statusCodes: { 200: true },
      },
      (error: unknown, answer: unknown) => {
        if (error === null || error === undefined) resolve(answer)
        else reject(error instanceof Error ? error : new Error('The engine answered with an unknown error.'))
      },
    )
  })
}

function failure(error: unknown, question: Question, signal: AbortSignal, limit: AbortSignal): AppError {
  if (signal.aborted) return new AppError('cancelled', 'Cancelled.', { cause: error })
  if (limit.aborted) {
    return new AppError(
      'timeout',
      `The engine did not answer about ${question.about} within ${(question.patienceMs ?? patience) / 1000} s.`,
      { cause: error },
    )
  }
  return swarmError(error, question.about)
}

const isResponse = (answer: unknown): answer is IncomingMessage =>
  typeof answer === 'object' && answer !== null && Symbol.asyncIterator in answer
