// Labels as the lines of an editor and back, with what is wrong with each line.
import { labelChanges } from '../../../shared/swarm/labelChanges.ts'
import { labelKey } from '../../../shared/model/serviceSpec.ts'
import type { KeyValue } from '../../ui/KeyValueEditor.tsx'

export type Labels = Readonly<Record<string, string>>

/** In the order of keys, so that the same labels always read the same. */
export const pairsOf = (labels: Labels): readonly KeyValue[] =>
  Object.entries(labels)
    .map(([key, value]) => ({ key, value }))
    .sort((a, b) => a.key.localeCompare(b.key, 'en'))

export const labelsOf = (pairs: readonly KeyValue[]): Record<string, string> =>
  Object.fromEntries(pairs.map((pair) => [pair.key.trim(), pair.value]))

/** The keys that tell them apart. */
const changedKeys = (from: Labels, to: Labels): readonly string[] =>
  Object.values(labelChanges(from, to)).flat()

export const sameLabels = (one: Labels, other: Labels): boolean => changedKeys(one, other).length === 0

/** Whether `now` holds all that was changed between `from` and `wanted`, whatever else others changed in it. */
export function hasArrived(from: Labels, wanted: Labels, now: Labels): boolean {
  const missing = new Set(changedKeys(now, wanted))
  return changedKeys(from, wanted).every((key) => !missing.has(key))
}

/** By line: a key that is none, or one that is there twice. */
export function labelErrors(pairs: readonly KeyValue[]): Readonly<Record<number, { readonly key: string }>> {
  const errors: Record<number, { readonly key: string }> = {}
  const seen = new Set<string>()
  for (const [index, pair] of pairs.entries()) {
    const parsed = labelKey.safeParse(pair.key)
    const key = pair.key.trim()
    if (!parsed.success) errors[index] = { key: parsed.error.issues[0]?.message ?? 'Enter a key.' }
    else if (seen.has(key)) errors[index] = { key: `${key} is there twice.` }
    seen.add(key)
  }
  return errors
}
