// Converts labels to and from editor rows, and validates the rows.
import { labelChanges } from '#shared/swarm/labelChanges.ts'
import { labelKey } from '#shared/services/serviceSpec.ts'
import type { KeyValue } from '#ui/form/KeyValueEditor.tsx'

export type Labels = Readonly<Record<string, string>>

/** Sorted by key for a stable order. */
export const pairsOf = (labels: Labels): readonly KeyValue[] =>
  Object.entries(labels)
    .map(([key, value]) => ({ key, value }))
    .sort((a, b) => a.key.localeCompare(b.key, 'en'))

export const labelsOf = (pairs: readonly KeyValue[]): Record<string, string> =>
  Object.fromEntries(pairs.map((pair) => [pair.key.trim(), pair.value]))

const changedKeys = (from: Labels, to: Labels): readonly string[] =>
  Object.values(labelChanges(from, to)).flat()

export const sameLabels = (one: Labels, other: Labels): boolean => changedKeys(one, other).length === 0

/**
 * Returns true if `current` already includes the user's edit.
 * @param from the labels before the edit
 * @param wanted the labels after the edit
 */
export function includesEdit(from: Labels, wanted: Labels, current: Labels): boolean {
  const missing = new Set(changedKeys(current, wanted))
  return changedKeys(from, wanted).every((key) => !missing.has(key))
}

/** Reports invalid and duplicate keys by row index. */
export function labelErrors(pairs: readonly KeyValue[]): Readonly<Record<number, { readonly key: string }>> {
  const errors: Record<number, { readonly key: string }> = {}
  const seen = new Set<string>()
  for (const [index, pair] of pairs.entries()) {
    const parsed = labelKey.safeParse(pair.key)
    const key = pair.key.trim()
    if (!parsed.success) errors[index] = { key: parsed.error.issues[0]?.message ?? 'Enter a key.' }
    else if (seen.has(key)) errors[index] = { key: `${key} is used more than once.` }
    seen.add(key)
  }
  return errors
}
