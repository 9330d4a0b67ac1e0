// Picks two initials for each cluster badge, avoiding duplicates if possible.
import { clusterInitials } from '#ui/format.ts'

/**
 * Returns initials by cluster name. If two clusters would get the same initials, the later cluster uses
 * another letter of its name as its second initial.
 */
export function distinctInitials(names: readonly string[]): ReadonlyMap<string, string> {
  const usedInitials = new Set<string>()
  return new Map(
    names.map((name) => {
      const preferred = clusterInitials(name)
      const letters =
        name
          .slice(1)
          .toUpperCase()
          .match(/[\p{L}\p{N}]/gu) ?? []
      const unusedInitials = [preferred, ...letters.map((letter) => preferred.slice(0, 1) + letter)].find(
        (each) => !usedInitials.has(each),
      )
      usedInitials.add(unusedInitials ?? preferred)
      return [name, unusedInitials ?? preferred]
    }),
  )
}
