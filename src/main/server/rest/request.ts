// Reads and validates the input of a REST request.
import type { IncomingMessage } from 'node:http'
import { z } from 'zod'
import type { Client } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { isRecord, type Json } from '#shared/util/json.ts'
import { MIB } from '#shared/util/unitSizes.ts'
import { rejectUnknownFields } from './rejectUnknownFields.ts'

export interface RestRequest {
  /** Calls API methods with the permissions of the request's token. */
  readonly client: Client
  /** Returns the decoded path parameter `:name`. */
  readonly param: (name: string) => string
  readonly query: URLSearchParams
  /** `{}` if the request has no body. */
  readonly body: Json
  /** Aborts when the caller disconnects. */
  readonly signal: AbortSignal
}

/** Throws an `input.invalid` error that names the first unknown or invalid field. */
export function parseInput<S extends z.ZodType>(schema: S, input: unknown): z.output<S> {
  rejectUnknownFields(schema, input)
  const parsed = schema.safeParse(input)
  if (parsed.success) return parsed.data
  throw AppError.fromZod(parsed.error)
}

/** Ignores unknown parameters. If a parameter is repeated, the first value is used. */
export function parseQuery<S extends z.ZodObject>(schema: S, { query }: RestRequest): z.output<S> {
  const names = Object.keys(schema.shape).filter((name) => query.has(name))
  return parseInput(schema, Object.fromEntries(names.map((name) => [name, query.get(name)])))
}

export const connectionQuery = z.object({ connection: z.string().optional() })

/** Returns the `connection` query parameter. It may be omitted if exactly one connection is saved. */
export async function resolveConnection({ query, client, signal }: RestRequest): Promise<string> {
  const requestedId = query.get('connection')
  if (requestedId !== null && requestedId !== '') return requestedId
  const [first, second] = await client.connections.list(undefined, { signal })
  if (first === undefined) throw new AppError('connection.notFound', 'There is no saved connection.')
  if (second !== undefined) {
    throw new AppError('connection.ambiguous', 'There is more than one saved connection.')
  }
  return first.id
}

/** Reads a body as a JSON object. Throws AppError `input.invalid` for anything else, or for more than `maxBytes` bytes. */
export async function readBody(
  request: IncomingMessage,
  maxBytes = MIB,
): Promise<Readonly<Record<string, unknown>>> {
  const bytes = await readBytes(request, maxBytes)
  if (bytes === null) throw new AppError('input.invalid', `The body is larger than ${maxBytes / MIB} MiB.`)
  const text = bytes.toString('utf8').trim()
  if (text === '') return {}
  let value: unknown
  try {
    value = JSON.parse(text)
  } catch (cause) {
    throw new AppError('input.invalid', 'The body is not valid JSON.', { cause })
  }
  if (!isRecord(value)) throw new AppError('input.invalid', 'The body is not a JSON object.')
  if (isDeeperThan(value, MAX_BODY_DEPTH))
    throw new AppError('input.invalid', `The body is nested more than ${MAX_BODY_DEPTH} levels deep.`)
  return value
}

const MAX_BODY_DEPTH = 200

const isDeeperThan = (value: unknown, levels: number): boolean =>
  typeof value === 'object' &&
  value !== null &&
  (levels === 0 || Object.values(value).some((each) => isDeeperThan(each, levels - 1)))

/** Null if the body is too large. */
export async function readBytes(request: IncomingMessage, maxBytes: number): Promise<Buffer | null> {
  const chunks: Buffer[] = []
  let length = 0
  // Keep the socket open if reading stops early, because the response still has to be sent.
  for await (const chunk of request.iterator({ destroyOnReturn: false })) {
    if (!Buffer.isBuffer(chunk)) continue
    length += chunk.length
    if (length > maxBytes) return null
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}
