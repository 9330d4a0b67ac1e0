// Strips every response and stream item to the fields in the contract, so that secrets and internal data
// cannot leak. This includes lossless streams.
import { z } from 'zod'
import type { Method } from '../contract/define.ts'
import { AppError } from '../errors.ts'
import { listOf } from '../util/json.ts'
import { parseOften } from '../util/parseOften.ts'
import { pause } from '../util/pause.ts'

interface Named {
  readonly name: string
  readonly method: Method
}

/** @throws AppError `internal` if the response does not match the contract */
export function stripped({ name, method }: Named, answer: unknown): unknown {
  const parsed = parseOften(method.output, answer)
  if (parsed.success) return parsed.data
  throw new AppError('internal', `The response from ${name} does not match the contract.`, {
    cause: new Error(z.prettifyError(parsed.error)),
  })
}

/** A batch takes about 20 ms. */
const portion = 2_000
/** For each method, the items of frozen lists that had nothing to strip. */
const clean = new WeakMap<Method, WeakSet<object>>()

/** Yields to the event loop between batches of a long list. A frozen list signals that its items never change. */
export async function strippedInPortions(
  named: Named,
  answer: unknown,
  signal: AbortSignal,
): Promise<unknown> {
  const { method } = named
  if (!(method.output instanceof z.ZodArray) || !Array.isArray(answer)) return stripped(named, answer)
  const known = Object.isFrozen(answer) ? (clean.get(method) ?? new WeakSet()) : null
  if (known !== null) clean.set(method, known)
  const list = [...listOf(answer)]
  const open = list.flatMap((item, at) => (isObject(item) && known?.has(item) === true ? [] : at))
  for (let from = 0; from < open.length; from += portion) {
    if (from > 0) await pause(0, signal)
    const places = open.slice(from, from + portion)
    const copies = listOf(
      stripped(
        named,
        places.map((at) => list[at]),
      ),
    )
    for (const [index, at] of places.entries()) {
      const item = list[at]
      if (known !== null && isObject(item) && isCopy(copies[index], item)) known.add(item)
      else list[at] = copies[index]
    }
  }
  return list
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null

function isCopy(copy: unknown, value: unknown): boolean {
  if (!isObject(copy) || !isObject(value)) return copy === value
  const keys = Object.keys(value)
  return keys.length === Object.keys(copy).length && keys.every((key) => isCopy(copy[key], value[key]))
}
