import { z } from 'zod'

/** The ID or name of a service, node or other object. */
export const reference = z.string().trim().min(1).max(256)
