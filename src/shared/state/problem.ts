// A cluster's list of problems. Every count of problems in the window and the tray is its number of unmuted rows.
import { z } from 'zod'
import { alert } from './alert.ts'
import { healthReason } from './cluster.ts'

export const problem = alert
  .pick({ severity: true, text: true, because: true, remedy: true, link: true, concerns: true, host: true })
  .extend({
    /** The same for a finding or failure and its alerts, also on the always-on host. */
    key: z.string(),
    kind: z.enum([...healthReason.shape.kind.options, 'failure', 'alert', 'host']),
    evidence: z.string().nullish(),
    action: healthReason.shape.action.optional(),
    alternative: healthReason.shape.alternative,
    rejoin: healthReason.shape.rejoin,
    volume: healthReason.shape.volume,
    fixes: healthReason.shape.fixes,
    /** When a failed operation started. */
    startedAt: z.string().optional(),
    /** Set for a node that is down and needed. The outage may have started earlier. */
    downSince: z.string().optional(),
    /** For a failure, the services whose deploy failed. */
    services: healthReason.shape.services,
    nodes: healthReason.shape.nodes,
    mutedUntil: alert.shape.mutedUntil,
  })
export type Problem = z.infer<typeof problem>

export const problemRow = z.object({
  id: z.string(),
  severity: healthReason.shape.severity,
  /** The cause comes first. */
  problems: z.array(problem),
  /** The services that lack replicas because of this row's node. */
  affected: z.array(
    z.object({
      id: z.string(),
      name: z.string(),
      stack: z.string().nullish(),
      isDown: z.boolean().optional(),
    }),
  ),
  /** Null unless every problem in the row is muted. */
  mutedUntil: alert.shape.mutedUntil,
})
export type ProblemRow = z.infer<typeof problemRow>

export const isCounted = ({ mutedUntil }: Pick<ProblemRow, 'mutedUntil'>): boolean => mutedUntil === null

export const formatProblemCount = (count: number): string =>
  count === 1 ? '1 problem' : `${count === 0 ? 'No' : count.toLocaleString('en-US')} problems`
