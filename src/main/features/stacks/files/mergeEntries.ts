// The parts of a three-way merge that all file formats share.

export type Side = 'ours' | 'theirs'

/** Reports that both sides changed `key`, and returns the side to use. A null value means that it was deleted. */
export type ResolveConflict = (key: string, ours: string | null, theirs: string | null) => Side

/** Returns the side that changed, or `ifBoth` if both changed differently. */
export const pick = <T>(base: T, ours: T, theirs: T, ifBoth: T = theirs): T =>
  ours === base || ours === theirs ? theirs : theirs === base ? ours : ifBoth

/** Keeps the comment lines that either side added, and drops those that either side removed. */
export function mergeComments(base: string, ours: string, theirs: string): string {
  if (ours === base || theirs === base || ours === theirs) return pick(base, ours, theirs)
  const [before, mine, other] = [keyLines(base), keyLines(ours), keyLines(theirs)]
  const keys = [...before.keys()]
  // A removed line still marks the position of the line that replaced it.
  const withRemoved = (side: Map<string, string>): string[] => mergeOrder(keys, keys, [...side.keys()])
  return mergeOrder(keys, withRemoved(mine), withRemoved(other))
    .filter((key) => !before.has(key) || (mine.has(key) && other.has(key)))
    .map((key) => other.get(key) ?? mine.get(key) ?? '')
    .map((line, index, all) => (line.endsWith('\n') || index === all.length - 1 ? line : `${line}\n`))
    .join('')
}

/** A line's key includes its occurrence, because a block can repeat a line. */
function keyLines(text: string): Map<string, string> {
  const counts = new Map<string, number>()
  const lines = new Map<string, string>()
  for (const line of text.match(/[^\n]*\n|[^\n]+/g) ?? []) {
    const count = counts.get(line.trim()) ?? 0
    counts.set(line.trim(), count + 1)
    lines.set(`${count} ${line.trim()}`, line)
  }
  return lines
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
