// Compares two sets of fields and detects drift: manual changes made since the last deploy.
import { createHash } from 'node:crypto'
import type { PlanField } from '../../../shared/model/stack.ts'
import { hidden, type Fields } from './serviceFields.ts'

/** Digests of field values, by item and then by field name. */
export type FieldDigests = Readonly<Record<string, Readonly<Record<string, string>>>>

export interface FieldDiff {
  readonly fields: PlanField[]
  /** The number of distinct fields on both sides, including unchanged ones. */
  readonly count: number
}

/** @param deployed this item's digests from Swarmdeck's last deploy, if there was one */
export function fieldDiff(now: Fields, after: Fields, deployed: FieldDigests[string] | undefined): FieldDiff {
  const names = [...new Set([...after.keys(), ...now.keys()])]
  const fields = names.flatMap((name) => {
    const [was, will] = [now.get(name), after.get(name)]
    if (was?.compare === will?.compare) return []
    const drift = deployed !== undefined && deployed[name] !== digestOf(was?.compare)
    const shown = { name, now: was?.shown ?? null, after: will?.shown ?? null, drift }
    if (shown.now === null || shown.now !== shown.after || !shown.now.includes(hidden)) return [shown]
    return [{ ...shown, after: shown.now === hidden ? 'another value' : `${shown.now} (another value)` }]
  })
  // The stack's image label duplicates the image field, so report the change only once.
  const isImage = fields.some(({ name }) => name === 'image')
  return {
    fields: fields.filter(({ name }) => !isImage || name !== 'deploy.labels.com.docker.stack.image'),
    count: names.length,
  }
}

/** Returns the fields that changed since the deploy. Ignores the restart counter, which a deploy preserves. */
export const driftOf = (now: Fields, deployed: FieldDigests[string]): string[] =>
  [...new Set([...now.keys(), ...Object.keys(deployed)])].filter(
    (name) => name !== 'force_update' && deployed[name] !== digestOf(now.get(name)?.compare),
  )

/** Values may be passwords and only equality matters, so digests are stored instead. */
export const digestsOf = (fields: Fields): FieldDigests[string] =>
  Object.fromEntries([...fields].map(([name, { compare }]) => [name, digestOf(compare) ?? '']))

const digestOf = (compare: string | undefined): string | undefined =>
  compare === undefined ? undefined : createHash('sha256').update(compare).digest('base64url').slice(0, 16)
