// The program itself.
import { z } from 'zod'
import { role } from '../access/access.ts'
import { query } from './define.ts'
import { ofNoStack } from './forStacks.ts'

export const appContract = {
  info: query(
    z.void(),
    z.object({
      version: z.string(),
      /** Of this start. */
      since: z.iso.datetime(),
      host: z.enum(['desktop', 'browser']),
      platform: z.string(),
      /** The account that it runs as. */
      user: z.string(),
      /** What whoever asks may do with the program itself, and with what all clusters share. */
      role,
      /** False for a token that is for some stacks. */
      hasAllStacks: z.boolean().optional(),
      dataDir: z.string(),
      /** Whether secrets survive the end of the program; where not, why. */
      secrets: z.object({
        persistent: z.boolean(),
        reason: z.string().nullable(),
        /** Connections and registries whose passwords were saved unprotected: deleted, and asked for again at the next start. */
        deleted: z.array(z.string()).optional(),
      }),
    }),
    { clusters: 'none', stacks: ofNoStack },
  ),
  /**
   * Which program does what goes on while nobody looks, such as recording figures: the desktop and the browser host may share a
   * data folder, and one at a time does it.
   */
  background: query(
    z.void(),
    z.object({
      /** Null where none does. */
      by: z.enum(['desktop', 'browser']).nullable(),
      /** Whether it is this one. */
      here: z.boolean(),
      /** The machine where Swarmdeck runs as a service: this one (`here`), or the one that was chosen in the settings. */
      alwaysOn: z
        .object({
          name: z.string(),
          here: z.boolean(),
          /** Whether the chosen host responded to the last check. Absent before the first check. */
          reachable: z.boolean().optional(),
        })
        .nullable(),
    }),
    { clusters: 'none', stacks: ofNoStack },
  ),
}
