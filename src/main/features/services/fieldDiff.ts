// What differs between the fields of two things, and whether somebody changed the live ones by hand.
import { createHash } from 'node:crypto'
import type { PlanField } from '../../../shared/model/stack.ts'
import { hidden, type Fields } from './serviceFields.ts'

/** What each field will be: by item, by field, a digest. */
export type FieldDigests = Readonly<Record<string, Readonly<Record<string, string>>>>

export interface FieldDiff {
  readonly fields: PlanField[]
  /** Of both together. */
  readonly count: number
}

/** @param deployed the digests of what the last deploy from here made of this item; undefined where there was none */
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
  // The file's image is kept as a label too: one of the two says it.
  const isImage = fields.some(({ name }) => name === 'image')
  return {
    fields: fields.filter(({ name }) => !isImage || name !== 'deploy.labels.com.docker.stack.image'),
    count: names.length,
  }
}

/** Names of the fields that are not as they were deployed. How often tasks were restarted by hand is none: deploying keeps it. */
export const driftOf = (now: Fields, deployed: FieldDigests[string]): string[] =>
  [...new Set([...now.keys(), ...Object.keys(deployed)])].filter(
    (name) => name !== 'force_update' && deployed[name] !== digestOf(now.get(name)?.compare),
  )

/** Digests instead of values: a value may be a password, and only whether it is the same one matters. */
export const digestsOf = (fields: Fields): FieldDigests[string] =>
  Object.fromEntries([...fields].map(([name, { compare }]) => [name, digestOf(compare) ?? '']))

const digestOf = (compare: string | undefined): string | undefined =>
  compare === undefined ? undefined : createHash('sha256').update(compare).digest('base64url').slice(0, 16)
