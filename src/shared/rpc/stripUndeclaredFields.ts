// Removes all fields that the contract does not declare, so that secrets and internal data cannot leak to a
// client. This applies to every response, and to the items of streams in every delivery mode.
import { z } from 'zod'
import type { Method } from '../contract/defineMethod.ts'
import { AppError } from '../errors.ts'
import { listOf } from '../util/json.ts'
import { fastParse } from '../util/fastParse.ts'
import { pause } from '../util/pause.ts'

interface NamedMethod {
  readonly name: string
  readonly method: Method
}

/** @throws AppError `internal` if the response does not match the contract */
export function stripResponse({ name, method }: NamedMethod, response: unknown): unknown {
  const parsed = fastParse(method.output, response)
  if (parsed.success) return parsed.data
  throw new AppError('internal', `The response from ${name} does not match the contract.`, {
    cause: new Error(z.prettifyError(parsed.error)),
  })
}

/** Validating this many list items takes about 20 ms. */
const BATCH_SIZE = 2_000
/** Immutable list items that have already passed the check for undeclared fields, cached per method. */
const cleanItems = new WeakMap<Method, WeakSet<object>>()

/**
 * Like `stripResponse`, but processes a long list in batches so that the event loop is not blocked. Items in
 * a frozen list are assumed to be immutable, so an item that passed once is not checked again.
 */
export async function stripResponseInBatches(
  namedMethod: NamedMethod,
  response: unknown,
  signal: AbortSignal,
): Promise<unknown> {
  const { method } = namedMethod
  if (!(method.output instanceof z.ZodArray) || !Array.isArray(response))
    return stripResponse(namedMethod, response)
  const verifiedItems = Object.isFrozen(response) ? (cleanItems.get(method) ?? new WeakSet()) : null
  if (verifiedItems !== null) cleanItems.set(method, verifiedItems)
  const list = [...listOf(response)]
  const pending = list.flatMap((item, position) =>
    isObject(item) && verifiedItems?.has(item) === true ? [] : position,
  )
  for (let from = 0; from < pending.length; from += BATCH_SIZE) {
    if (from > 0) await pause(0, signal)
    const positions = pending.slice(from, from + BATCH_SIZE)
    const strippedItems = listOf(
      stripResponse(
        namedMethod,
        positions.map((position) => list[position]),
      ),
    )
    for (const [index, position] of positions.entries()) {
      const item = list[position]
      if (verifiedItems !== null && isObject(item) && isDeepEqual(strippedItems[index], item))
        verifiedItems.add(item)
      else list[position] = strippedItems[index]
    }
  }
  return list
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null

function isDeepEqual(copy: unknown, value: unknown): boolean {
  if (!isObject(copy) || !isObject(value)) return copy === value
  const keys = Object.keys(value)
  return keys.length === Object.keys(copy).length && keys.every((key) => isDeepEqual(copy[key], value[key]))
}
