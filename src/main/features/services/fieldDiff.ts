// Compares two sets of fields and detects drift: manual changes made since the last deploy.
import { createHash } from 'node:crypto'
import type { PlanField } from '../../../shared/model/stack.ts'
import { MASKED_VALUE, type Fields } from './serviceFields.ts'

/** Hashes of field values, keyed by plan item and then by field name. */
export type FieldDigests = Readonly<Record<string, Readonly<Record<string, string>>>>

export interface FieldDiff {
  readonly fields: PlanField[]
  /** The number of distinct fields on both sides, including unchanged ones. */
  readonly count: number
}

/** @param deployed the hashes of this item's fields at Swarmdeck's last deploy, if there was one */
export function diffFields(
  current: Fields,
  after: Fields,
  deployed: FieldDigests[string] | undefined,
): FieldDiff {
  const names = [...new Set([...after.keys(), ...current.keys()])]
  const fields = names.flatMap((name) => {
    const [oldValue, newValue] = [current.get(name), after.get(name)]
    if (oldValue?.compare === newValue?.compare) return []
    const drift = deployed !== undefined && deployed[name] !== digestOf(oldValue?.compare)
    const shown = { name, now: oldValue?.shown ?? null, after: newValue?.shown ?? null, drift }
    if (shown.now === null || shown.now !== shown.after || !shown.now.includes(MASKED_VALUE)) return [shown]
    return [
      { ...shown, after: shown.now === MASKED_VALUE ? 'another value' : `${shown.now} (another value)` },
    ]
  })
  // The stack's image label duplicates the image field, so report the change only once.
  const isImage = fields.some(({ name }) => name === 'image')
  return {
    fields: fields.filter(({ name }) => !isImage || name !== 'deploy.labels.com.docker.stack.image'),
    count: names.length,
  }
}

/** Returns the fields that changed since the deploy. Ignores the restart counter, which a deploy preserves. */
export const findDrift = (current: Fields, deployed: FieldDigests[string]): string[] =>
  [...new Set([...current.keys(), ...Object.keys(deployed)])].filter(
    (name) => name !== 'force_update' && deployed[name] !== digestOf(current.get(name)?.compare),
  )

/** Hashes the field values, because they may contain passwords and are only compared for equality. */
export const digestsOf = (fields: Fields): FieldDigests[string] =>
  Object.fromEntries([...fields].map(([name, { compare }]) => [name, digestOf(compare) ?? '']))

const digestOf = (compare: string | undefined): string | undefined =>
  compare === undefined ? undefined : createHash('sha256').update(compare).digest('base64url').slice(0, 16)
