// Assigns a number to a set of stack files, for use as a cache key. The file contents cannot be the key,
// because they may contain passwords.
import type { StackSource } from '#shared/model/swarm/stack.ts'

const keys = new WeakMap<StackSource, number>()
let lastKey = 0

/** The key depends on object identity, so two sources with equal content get different keys. */
export function sourceKey(source: StackSource): number {
  const existingKey = keys.get(source)
  if (existingKey !== undefined) return existingKey
  lastKey += 1
  keys.set(source, lastKey)
  return lastKey
}
