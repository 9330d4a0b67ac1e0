// What a REST route is made of, and what it can ask of its request.
import type { IncomingMessage } from 'node:http'
import type { z } from 'zod'
import type { Client } from '../../../shared/contract/index.ts'
import { AppError } from '../../../shared/errors.ts'
import { refuseUnknown } from './unknownField.ts'

export interface RestRequest {
  readonly client: Client
  /** The decoded part of the path at `:name`. */
  readonly param: (name: string) => string
  readonly query: URLSearchParams
  /** The JSON object of the body, `{}` where there is none. Throws `input.invalid`. */
  readonly body: Readonly<Record<string, unknown>>
  /** Aborts when whoever asked is gone. */
  readonly signal: AbortSignal
}

export type RestAnswer =
  | {
      readonly kind: 'data'
      readonly data: unknown
      readonly status?: 200 | 201
      /** Further fields of the answer, as in what a list could not hold. */
      readonly beside?: Readonly<Record<string, unknown>>
    }
  | { readonly kind: 'text'; readonly pieces: AsyncIterable<string> }

export interface Route {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'
  /** `/api/swarm/services/:service/scale` */
  readonly path: string
  /** Bytes; 1 MiB where it says nothing. */
  readonly longestBody?: number
  readonly run: (request: RestRequest) => Promise<RestAnswer>
}

export const data = (value: unknown): RestAnswer => ({ kind: 'data', data: value })
export const created = (value: unknown): RestAnswer => ({ kind: 'data', data: value, status: 201 })

/** The checked input, or `input.invalid` with the field's own name as the script wrote it, also for one that is not known. */
export function checked<S extends z.ZodType>(schema: S, input: unknown): z.output<S> {
  refuseUnknown(schema, input)
  const parsed = schema.safeParse(input)
  if (parsed.success) return parsed.data
  const error = AppError.fromZod(parsed.error).toData()
  throw AppError.fromData({ ...error, hint: error.field ? `Correct the field ${error.field}.` : error.hint })
}

/** `?connection=ID`, or the only one there is. */
export async function chosenConnection({ query, client, signal }: RestRequest): Promise<string> {
  const named = query.get('connection')
  if (named !== null && named !== '') return named
  const [first, second] = await client.connections.list(undefined, { signal })
  if (first === undefined) throw new AppError('connection.notFound', 'There is no saved connection.')
  if (second !== undefined) {
    throw new AppError('connection.ambiguous', 'There is more than one saved connection.')
  }
  return first.id
}

/** The current value of a stream that starts with one. */
export async function firstOf<T>(stream: AsyncIterable<T>): Promise<T> {
  for await (const value of stream) return value
  throw new AppError('cancelled', 'The request was canceled.')
}

const longestBody = 1024 * 1024

/** Reads a body as a JSON object. Throws `input.invalid` for anything else, or for more than `longest` bytes. */
export async function readBody(
  request: IncomingMessage,
  longest = longestBody,
): Promise<Readonly<Record<string, unknown>>> {
  const bytes = await readBytes(request, longest)
  if (bytes === null)
    throw new AppError('input.invalid', `The body is larger than ${longest / longestBody} MiB.`)
  const text = bytes.toString('utf8').trim()
  if (text === '') return {}
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch (cause) {
    throw new AppError('input.invalid', 'The body is not JSON.', { cause })
  }
  if (!isRecord(value)) throw new AppError('input.invalid', 'The body is not a JSON object.')
  return value
}

/** The body as it came; null where it is longer. */
export async function readBytes(request: IncomingMessage, longest: number): Promise<Buffer | null> {
  const pieces: Buffer[] = []
  let length = 0
  // Not destroyed when reading stops early: the socket still carries the answer.
  for await (const piece of request.iterator({ destroyOnReturn: false })) {
    if (!Buffer.isBuffer(piece)) continue
    length += piece.length
    if (length > longest) return null
    pieces.push(piece)
  }
  return Buffer.concat(pieces)
}

const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
