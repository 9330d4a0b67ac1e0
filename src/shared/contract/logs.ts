// Logs of one or more services or tasks.
import { z } from 'zod'
import { logItem } from '../model/containers/logLine.ts'
import { onConnection } from './cluster.ts'
import { stream } from './defineMethod.ts'
import { toStackResources, type StackResources } from '../access/stackScope.ts'

const logTarget = z.discriminatedUnion('kind', [
  /** For a node, the logs of all service tasks on that node are included. */
  z.object({ kind: z.enum(['service', 'task', 'stack', 'node']), id: z.string().min(1) }),
  z.object({ kind: z.literal('services'), ids: z.array(z.string().min(1)).min(1).max(40) }),
])
/** An ISO timestamp, or a relative time such as `15m` or `2h30m`. */
const since = z
  .string()
  .regex(
    /^(?:\d{4}-\d{2}-\d{2}T\S+|(?:\d+(?:\.\d+)?[hms])+|\d+(?:\.\d+)?)$/,
    'Enter a time such as 15m, 2h or 2026-01-31T10:00:00Z.',
  )
  .optional()

export const logQuery = onConnection.extend({
  target: logTarget,
  follow: z.boolean().default(false),
  /** The number of lines per task, or `all` for everything after `since`. */
  tail: z
    .union([
      z.literal('all'),
      z.number().int('Enter a whole number.').min(0, 'Enter 0 or more.').max(100_000),
    ])
    .default(500),
  since,
})
export type LogQuery = z.infer<typeof logQuery>

export const logSearchQuery = onConnection.extend({
  target: logTarget,
  since,
  /** A line must contain at least one of these strings. An empty list matches every line. */
  holds: z
    .array(
      z
        .string()
        .min(1)
        .max(1_000)
        .regex(/^[^\n\0]*$/, 'Enter a single line.'),
    )
    .max(20)
    .readonly(),
  matchCase: z.boolean(),
})
export type LogSearchQuery = z.infer<typeof logSearchQuery>

function logTargetsOf({ target }: Pick<LogQuery, 'target'>): StackResources {
  if (target.kind === 'services') return toStackResources('service', ...target.ids)
  return target.kind === 'node' ? null : toStackResources(target.kind, target.id)
}

export const logsContract = {
  read: stream('lossless', logQuery, logItem, { isVerbatim: true, stacks: { about: logTargetsOf } }),
  /** Searches past logs only. The search runs on the nodes. */
  search: stream('lossless', logSearchQuery, logItem, { isVerbatim: true, stacks: { about: logTargetsOf } }),
}
