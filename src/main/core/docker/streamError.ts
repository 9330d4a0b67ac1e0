// Builds, pulls and pushes return HTTP 200 and report failures inside the stream.
import { z } from 'zod'

const errorMessageSchema = z.object({
  errorDetail: z.object({ message: z.string().nullish() }).nullish(),
  // Deprecated, so Docker may omit it.
  error: z.string().nullish(),
})

/** Returns the error text of a stream message, or null if it is not an error. */
export function getStreamError(message: unknown): string | null {
  const { errorDetail, error } = errorMessageSchema.safeParse(message).data ?? {}
  return errorDetail?.message || error || null
}
