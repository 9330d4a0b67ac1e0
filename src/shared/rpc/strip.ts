// An answer with only what the contract names: whatever else a handler holds (a secret, an internal) never leaves. Done for every
// answer and every item of a stream, lossless ones too.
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

/** @throws AppError `internal` where it is not what the contract says */
export function stripped({ name, method }: Named, answer: unknown): unknown {
  const parsed = parseOften(method.output, answer)
  if (parsed.success) return parsed.data
  throw new AppError('internal', `The answer of ${name} is not what the contract says.`, {
    cause: new Error(z.prettifyError(parsed.error)),
  })
}

/** Items of a list that are stripped in one go: some 20 ms. */
const portion = 2_000
/** By method, the items of its frozen lists that had nothing to strip. */
const clean = new WeakMap<Method, WeakSet<object>>()

/** The same, with turns for others where it is a long list. A handler that freezes its list says that no item of it ever changes. */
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
