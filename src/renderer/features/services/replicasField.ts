import { replicaCount } from '#shared/services/serviceSpec.ts'
import type { Validated } from '#ui/form/validation.ts'

/** Validates the replica count. Mantine's NumberInput passes a string if its text is not a valid number. */
export function parseReplicas(typed: string | number): Validated<number> {
  const text = String(typed).replaceAll(',', '').trim()
  const parsed = replicaCount.safeParse(text === '' ? undefined : Number(text))
  if (parsed.success) return { data: parsed.data }
  return { errors: { replicas: parsed.error.issues[0]?.message ?? 'Enter a whole number.' } }
}
