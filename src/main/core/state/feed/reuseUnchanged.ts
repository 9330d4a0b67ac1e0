// Reuses unchanged objects across polls, so that later change detection can compare by identity.
import { isDeepStrictEqual } from 'node:util'

export const reuseIfEqual = <T>(before: T | undefined, after: T): T =>
  before !== undefined && isDeepStrictEqual(before, after) ? before : after

/** Indexes `after` by id. Returns `before` itself if nothing changed. */
export function reuseMapById<T extends { readonly id: string }>(
  before: ReadonlyMap<string, T>,
  after: readonly T[],
): ReadonlyMap<string, T> {
  const next = new Map(after.map((each) => [each.id, reuseIfEqual(before.get(each.id), each)]))
  const same = next.size === before.size && [...next].every(([id, value]) => before.get(id) === value)
  return same ? before : next
}

/** Returns `before` itself if nothing changed. */
export function reuseList<T extends { readonly id: string }>(
  before: readonly T[] | undefined,
  after: readonly T[],
): readonly T[] {
  const known = new Map((before ?? []).map((each) => [each.id, each]))
  const next = after.map((each) => reuseIfEqual(known.get(each.id), each))
  const same =
    before !== undefined && before.length === next.length && next.every((each, i) => each === before[i])
  return same ? before : next
}
