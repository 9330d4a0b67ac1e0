// Builds, pulls and pushes answer 200 and tell in the stream that they failed.
import { z } from 'zod'

const failed = z.object({
  errorDetail: z.object({ message: z.string().nullish() }).nullish(),
  // Deprecated: engines may leave it out.
  error: z.string().nullish(),
})

/** Why it failed, where this message of the stream says so; else null. */
export function streamFailure(message: unknown): string | null {
  const { errorDetail, error } = failed.safeParse(message).data ?? {}
  return errorDetail?.message || error || null
}
