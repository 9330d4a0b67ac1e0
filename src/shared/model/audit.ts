// Who did what from here, with the command line and the outcome. Kept in the database; holds no secret.
import { z } from 'zod'
import { parts, serviceOfTask, type Parts } from '../access/stackParts.ts'

export const auditEntry = z.object({
  id: z.number().int(),
  at: z.iso.datetime(),
  connectionId: z.string().nullable(),
  connectionName: z.string(),
  /** The OS login of whoever runs Swarmdeck, and `desktop`, `browser` or `rest`. */
  who: z.string(),
  via: z.enum(['desktop', 'browser', 'rest']),
  /** As in `service.scale` or `connection.add`. */
  what: z.string(),
  target: z.string(),
  /** One clause, as in `scaled to 5 replicas`. */
  text: z.string(),
  command: z.string().nullable(),
  /** `running` until it converged, failed, …; `refused` where it never began. */
  outcome: z.enum([
    'running',
    'done',
    'converged',
    'rolledBack',
    'paused',
    'failed',
    'refused',
    'superseded',
    'detached',
    'stopped',
  ]),
  detail: z.string(),
})
export type AuditEntry = z.infer<typeof auditEntry>

/** Decides whether a token that is limited to stacks sees the entry. */
export function partsOfEntry({ what, target }: AuditEntry): Parts {
  if (/^(?:service\.|task\.|terminal\.open|port\.forward|volume\.(?:un)?mount)/.test(what))
    return serviceOfTask(target)
  const kind = (['stack', 'secret', 'config', 'network', 'volume'] as const).find((each) =>
    what.startsWith(`${each}.`),
  )
  return kind === undefined ? null : parts(kind, target)
}
