// Applies a form's edits, from `from` to `to`, to a value that someone else may have changed meanwhile.
import { stableStringify } from './json.ts'

const isSame = (one: unknown, other: unknown): boolean => stableStringify([one]) === stableStringify([other])

export function mergeLists<T>(current: readonly T[], from: readonly T[], to: readonly T[]): T[] {
  const has = (list: readonly T[], item: T): boolean => list.some((each) => isSame(each, item))
  return [
    ...to.filter((item) => has(current, item) || !has(from, item)),
    ...current.filter((item) => !has(from, item) && !has(to, item)),
  ]
}

/** Returns a field that the form and someone else have set to different values. */
export const findConflict = (current: object, from: object, to: object): string | undefined =>
  Object.keys({ ...from, ...to }).find((key) => {
    const [theirs, original, mine] = [current, from, to].map((each): unknown => Reflect.get(each, key))
    return !isSame(mine, original) && !isSame(theirs, original) && !isSame(theirs, mine)
  })

/** If both have changed a field, the form's value wins. */
export function mergeFields<T extends object>(current: T, from: object, to: T): T {
  const merged = { ...current }
  for (const key of Object.keys({ ...from, ...to })) {
    const value: unknown = Reflect.get(to, key)
    if (isSame(Reflect.get(from, key), value)) continue
    if (value === undefined) Reflect.deleteProperty(merged, key)
    else Reflect.set(merged, key, value)
  }
  return merged
}
