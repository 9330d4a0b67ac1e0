import { replicaCount } from '../../../shared/model/serviceSpec.ts'
import type { Validated } from '../../ui/form/validation.ts'

/** Validates a NumberInput value, which is a string while the input is not a number. */
export function parseReplicas(typed: string | number): Validated<number> {
  const text = String(typed).replaceAll(',', '').trim()
  const parsed = replicaCount.safeParse(text === '' ? undefined : Number(text))
  if (parsed.success) return { data: parsed.data }
  return { errors: { replicas: parsed.error.issues[0]?.message ?? 'Enter a whole number.' } }
}
