// An object of the engine for reading: what mounts a CIFS share holds its password, which no page is to show.
import { z } from 'zod'
import { maskedOptions } from '../../../shared/storage/volumeOptions.ts'

const driver = z.looseObject({ Options: z.record(z.string(), z.string()).nullish() })

/** The same but for the options of volume drivers, wherever they stand in it. */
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
