// Compares two sets of fields and detects drift: manual changes made since the last deploy.
import { createHash } from 'node:crypto'
import type { PlanField } from '#shared/model/swarm/stack.ts'
import { MASKED_VALUE, type Fields } from './serviceFields.ts'

/** Hashes of field values, keyed by the name of the service or other object, and then by field name. */
export type FieldDigests = Readonly<Record<string, Readonly<Record<string, string>>>>

export interface FieldDiff {
  readonly fields: PlanField[]
  /** The total number of fields that were compared, including unchanged fields. */
  readonly count: number
}

/** @param deployed the field hashes from the last deploy, or undefined if Swarmdeck has none */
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

/**
 * Returns the names of the fields that changed since the last deploy. Docker's ForceUpdate counter is
 * ignored, because it only records restarts and a deploy does not reset it.
 */
export const findDrift = (current: Fields, deployed: FieldDigests[string]): string[] =>
  [...new Set([...current.keys(), ...Object.keys(deployed)])].filter(
    (name) => name !== 'force_update' && deployed[name] !== digestOf(current.get(name)?.compare),
  )

/** Hashes the field values, because they may contain passwords and are only compared for equality. */
export const digestsOf = (fields: Fields): FieldDigests[string] =>
  Object.fromEntries([...fields].map(([name, { compare }]) => [name, digestOf(compare) ?? '']))

const digestOf = (compare: string | undefined): string | undefined =>
  compare === undefined ? undefined : createHash('sha256').update(compare).digest('base64url').slice(0, 16)
