// Raw Docker objects contain the passwords of CIFS mounts, which must never be displayed.
import { z } from 'zod'
import { maskedOptions } from '../../../shared/storage/volumeOptions.ts'

const driver = z.looseObject({ Options: z.record(z.string(), z.string()).nullish() })

/** Returns a copy with the volume driver options masked, at any depth. */
export function withoutSharePasswords(raw: unknown): unknown {
  if (Array.isArray(raw)) return raw.map(withoutSharePasswords)
  if (typeof raw !== 'object' || raw === null) return raw
  return Object.fromEntries(
    Object.entries(raw).map(([key, value]) => [
      key,
      key === 'DriverConfig' ? masked(value) : withoutSharePasswords(value),
    ]),
  )
}

function masked(raw: unknown): unknown {
  const { data } = driver.safeParse(raw)
  return data?.Options ? { ...data, Options: maskedOptions(data.Options) } : raw
}
