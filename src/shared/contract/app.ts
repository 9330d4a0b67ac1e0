// Information about Swarmdeck itself.
import { z } from 'zod'
import { role } from '../access/access.ts'
import { query } from './defineMethod.ts'
import { stackIndependent } from './stackAccessRules.ts'

export const appContract = {
  info: query(
    z.void(),
    z.object({
      version: z.string(),
      /** Identifies the sources that this Swarmdeck was built from. */
      build: z.string().optional(),
      /** When this process started. */
      since: z.iso.datetime(),
      host: z.enum(['desktop', 'browser']),
      platform: z.string(),
      /** The OS account that Swarmdeck runs as. */
      user: z.string(),
      /** The caller's role for Swarmdeck itself and for settings that all clusters share. */
      role,
      /** False for a token that is limited to specific stacks. */
      hasAllStacks: z.boolean().optional(),
      dataDir: z.string(),
      /** Whether saved secrets survive a restart, and the reason if they do not. */
      secrets: z.object({
        persistent: z.boolean(),
        reason: z.string().nullable(),
        /**
         * Connections and registries whose insecurely stored passwords were deleted from disk. The passwords
         * stay in memory until Swarmdeck restarts, and must then be entered again.
         */
        deleted: z.array(z.string()).optional(),
      }),
    }),
    { clusters: 'none', stacks: stackIndependent },
  ),
  /**
   * Reports which process runs background work, such as recording metrics. The desktop app and the browser
   * host can share a data folder, but only one of them does this work at a time.
   */
  background: query(
    z.void(),
    z.object({
      /** Null if no process is running background work. */
      by: z.enum(['desktop', 'browser']).nullable(),
      /** True if this process runs the background work. */
      here: z.boolean(),
      /**
       * The host that runs Swarmdeck as a service: either this computer (`here`) or the server configured in
       * Settings.
       */
      alwaysOn: z
        .object({
          name: z.string(),
          here: z.boolean(),
          /** Whether the always-on host responded to the last check. Absent before the first check. */
          reachable: z.boolean().optional(),
        })
        .nullable(),
    }),
    { clusters: 'none', stacks: stackIndependent },
  ),
}
