// The parts of a three-way merge that all file formats share.

export type Side = 'ours' | 'theirs'

/** Reports that both sides changed `key`, and returns the side to use. A null value means that it was deleted. */
export type ResolveConflict = (key: string, ours: string | null, theirs: string | null) => Side

/** Returns the side that changed, or `ifBoth` if both changed differently. */
export const pick = <T>(base: T, ours: T, theirs: T, ifBoth: T = theirs): T =>
  ours === base || ours === theirs ? theirs : theirs === base ? ours : ifBoth

/** Keeps the comment lines that either side added, and drops those that either side removed. */
export function mergeComments(base: string, ours: string, theirs: string): string {
  const linesOf = (text: string): string[] => text.split(/(?<=\n)/)
  const has = (text: string, line: string): boolean =>
    linesOf(text).some((each) => each.trim() === line.trim())
  const kept = linesOf(theirs).filter((line) => line.trim() === '' || has(ours, line) || !has(base, line))
  const added = linesOf(ours).filter((line) => line.trim() !== '' && !has(base, line) && !has(theirs, line))
  return pick(base, ours, theirs, [...kept, ...added].join(''))
}

export function isReordered(base: readonly string[], keys: readonly string[]): boolean {
  const [inBase, inKeys] = [new Set(base), new Set(keys)]
  const kept = keys.filter((key) => inBase.has(key))
  return base.filter((key) => inKeys.has(key)).some((key, index) => key !== kept[index])
}

/** Returns the keys of both sides. An added key stays after the key that precedes it on its own side. */
export function mergeOrder(
  base: readonly string[],
  ours: readonly string[],
  theirs: readonly string[],
): string[] {
  const [first, second] =
    isReordered(base, ours) && !isReordered(base, theirs) ? [ours, theirs] : [theirs, ours]
  const followers = new Map<string | null, string[]>([null, ...first].map((key) => [key, []]))
  let previous: string | null = null
  for (const key of second) {
    if (followers.has(key)) previous = key
    else followers.get(previous)?.push(key)
  }
  return [...followers].flatMap(([key, added]) => (key === null ? added : [key].concat(added)))
}
