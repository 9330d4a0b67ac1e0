// The choices that the user makes before running `cluster.rebuild`.
import { z } from 'zod'
import { rebuildScope } from '../actions/clusterRebuild.ts'
import { onConnection } from './cluster.ts'
import { query } from './defineMethod.ts'

export const rebuildProposal = z.object({
  nodes: z.array(
    z.object({
      /** Identifies the old node. Use it as a key in the `nodes` field of the `cluster.rebuild` action. */
      key: z.string(),
      hostname: z.string(),
      role: z.enum(['manager', 'worker']),
      /** The names of the volumes and databases that the node held. */
      data: z.array(z.string()),
      /** The ID of the proposed replacement. Null if no node is ready and active. */
      proposed: z.string().nullable(),
    }),
  ),
  /** The secrets whose values the user must enter. A build secret is named `APP/NAME`. */
  secrets: z.array(
    z.object({ name: z.string(), services: z.array(z.string()), isDatabasePassword: z.boolean() }),
  ),
  /** The data whose backups dropped in size, so that the user must choose between them. */
  backups: z
    .array(
      z.object({
        /** Use it as a key in the `backups` field of the `cluster.rebuild` action. */
        key: z.string(),
        name: z.string(),
        options: z.array(
          z.object({
            path: z.string(),
            node: z.string(),
            createdAt: z.string(),
            bytes: z.number(),
            empty: z.boolean(),
          }),
        ),
        /** The `path` of the proposed option. */
        proposed: z.string(),
      }),
    )
    .optional(),
})
export type RebuildProposal = z.infer<typeof rebuildProposal>

export const rebuildContract = {
  /**
   * Suggests a replacement for each old node, and lists the secrets that the user must enter. Can throw
   * AppError `input.invalid`, `engine.notFound` or `backup.*`.
   */
  propose: query(onConnection.extend({ scope: rebuildScope }), rebuildProposal, {
    role: 'admin',
    clusters: 'all',
  }),
}
