// Opens one Docker log stream: GET /services/ID/logs, /tasks/ID/logs or /containers/ID/logs.
import type { IncomingMessage } from 'node:http'
import { AppError } from '#shared/errors.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import type { Engine } from '../docker/engine.ts'
import { requestStream } from '../docker/readRequests.ts'
import { toSwarmError } from '../docker/swarmError.ts'
import { FrameReader } from './frameReader.ts'
import { LineReader, type Line, type LineOrigin } from './lineReader.ts'

export interface LogRequest {
  readonly kind: 'service' | 'task' | 'container'
  readonly id: string
  /** The task that owns the container. Set only for container logs, whose lines do not identify their task. */
  readonly writer?: LineOrigin
  readonly follow: boolean
  readonly tail: number | 'all'
  /** Unix time in fractional seconds. */
  readonly since: string | null
  /** The request fails after this many milliseconds without data. Null disables the timeout. */
  readonly silence: number | null
}

/**
 * Opens the log. The `batches` generator yields the lines with backpressure, and its return value is the
 * number of lines read. Docker splits long lines into pieces. Each piece counts as one line, as it does for
 * Docker's `tail` option.
 *
 * Opening throws request errors such as `engine.notFound` or `link.lost`. Reading `batches` can also throw AppError
 * `timeout` if no data arrives, or `engine.failed` if Docker reports an error in the
 * stream.
 */
export async function openLog(
  engine: Engine,
  request: LogRequest,
  signal: AbortSignal,
): Promise<{ readonly batches: AsyncGenerator<Line[], number, undefined> }> {
  const { kind, id, follow, tail, since } = request
  const query = {
    stdout: true,
    stderr: true,
    timestamps: true,
    details: kind !== 'container',
    follow,
    tail,
    ...(since === null ? {} : { since }),
  }
  const path = `/${kind}s/${encodeURIComponent(id)}/logs`
  const about = `log of ${kind} ${id}`
  const response = await withIdleTimeout(requestStream(engine, { path, query, about }, signal), request)
  return { batches: readBatches(response, request, about, signal) }
}

async function* readBatches(
  response: IncomingMessage,
  request: LogRequest,
  about: string,
  signal: AbortSignal,
): AsyncGenerator<Line[], number, undefined> {
  const frames = new FrameReader()
  const lines = new LineReader(request.writer)
  const chunks: AsyncIterator<unknown, unknown> = response[Symbol.asyncIterator]()
  let systemError: string | null = null
  try {
    for (;;) {
      const { done, value } = await withIdleTimeout(chunks.next(), request)
      const parsedFrames =
        done === true ? frames.end() : value instanceof Uint8Array ? frames.push(value) : []
      for (const frame of parsedFrames)
        if (frame.source === 'system') systemError = frame.payload.toString().trim()
      const batch = parsedFrames.flatMap((frame) => lines.push(frame))
      if (done === true) batch.push(...lines.end())
      if (batch.length > 0) yield batch
      if (done === true) break
    }
  } catch (error) {
    if (signal.aborted) throw new AppError('cancelled', 'Cancelled.', { cause: error })
    throw toSwarmError(error, about)
  } finally {
    response.destroy()
  }
  if (systemError !== null) throw new AppError('engine.failed', systemError)
  return lines.pieces
}

/**
 * Chooses the Docker endpoint for a task's logs. With a direct connection to the task's node (`isDirect`),
 * this is /containers/ID/logs. Through a manager, or if the task has no container, it is /tasks/ID/logs.
 */
export const getLogSource = (task: Task, isDirect: boolean): Pick<LogRequest, 'kind' | 'id' | 'writer'> =>
  isDirect && task.containerId !== null
    ? {
        kind: 'container',
        id: task.containerId,
        writer: { taskId: task.id, serviceId: task.serviceId, nodeId: task.nodeId ?? '' },
      }
    : { kind: 'task', id: task.id }

function withIdleTimeout<T>(promise: Promise<T>, { silence }: LogRequest): Promise<T> {
  if (silence === null) return promise
  return new Promise((resolve, reject) => {
    const timer = setTimeout(
      () => reject(new AppError('timeout', `No response within ${silence / 1000} s.`)),
      silence,
    )
    promise.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}

/** Formats epoch milliseconds for the `since` parameter. */
export const toUnixSeconds = (milliseconds: number): string => Math.max(0, milliseconds / 1000).toFixed(3)
