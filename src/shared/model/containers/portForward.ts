// A container port that is forwarded to this computer.
import { z } from 'zod'
import { appErrorData } from '../../errors.ts'

export const portForward = z.object({
  id: z.string(),
  connectionId: z.string(),
  /** The task name, such as `shop_api.3`. */
  name: z.string(),
  /** The container port. */
  port: z.number().int(),
  /** The port on 127.0.0.1 of the computer that runs Swarmdeck. */
  localPort: z.number().int(),
  /** Why the last connection failed, or null if it did not. */
  error: appErrorData.nullable(),
})
export type PortForward = z.infer<typeof portForward>
