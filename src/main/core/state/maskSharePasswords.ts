// Raw Docker objects contain the passwords of CIFS mounts, which must never be displayed.
import { z } from 'zod'
import { maskOptions } from '#shared/storage/volumeOptions.ts'

const driver = z.looseObject({ Options: z.record(z.string(), z.string()).nullish() })

/** Returns a copy with the volume driver options masked, at any depth. */
export function maskSharePasswords(raw: unknown): unknown {
  if (Array.isArray(raw)) return raw.map(maskSharePasswords)
  if (typeof raw !== 'object' || raw === null) return raw
  return Object.fromEntries(
    Object.entries(raw).map(([key, value]) => [
      key,
      key === 'DriverConfig' ? maskDriverConfig(value) : maskSharePasswords(value),
    ]),
  )
}

function maskDriverConfig(raw: unknown): unknown {
  const { data } = driver.safeParse(raw)
  return data?.Options ? { ...data, Options: maskOptions(data.Options) } : raw
}
