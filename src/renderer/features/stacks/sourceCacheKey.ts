// A numeric cache key for a stack's files. The files may contain passwords, so they cannot be the key themselves.
import type { StackSource } from '../../../shared/model/stack.ts'

const keys = new WeakMap<StackSource, number>()
let lastKey = 0

/** Based on object identity, so two sources with equal content get different keys. */
export function sourceKey(source: StackSource): number {
  const known = keys.get(source)
  if (known !== undefined) return known
  lastKey += 1
  keys.set(source, lastKey)
  return lastKey
}
