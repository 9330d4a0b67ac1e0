// What is typed into the field for replicas, as a count or as the reason why it is none.
import { replicaCount } from '../../../shared/model/serviceSpec.ts'
import type { Validated } from '../../ui/form/validation.ts'

/** Takes what a NumberInput holds: a number, or text where it is not (yet) one. */
export function replicasOf(typed: string | number): Validated<number> {
  const text = String(typed).replaceAll(',', '').trim()
  const parsed = replicaCount.safeParse(text === '' ? undefined : Number(text))
  if (parsed.success) return { data: parsed.data }
  return { errors: { replicas: parsed.error.issues[0]?.message ?? 'Enter a whole number.' } }
}
