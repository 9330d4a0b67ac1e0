// The audit log records who did what in Swarmdeck, with the command and the outcome. It contains no secrets.
import { z } from 'zod'
import { toStackResources, serviceOfTask, type StackResources } from '../access/stackScope.ts'

/** A change that Docker accepted. `type` and `action` are those of its event, and `object` is an ID or a name. */
const swarmWrite = z.object({ at: z.number(), type: z.string(), action: z.string(), object: z.string() })
export type SwarmWrite = z.infer<typeof swarmWrite>

export const auditEntry = z.object({
  id: z.number().int(),
  at: z.iso.datetime(),
  connectionId: z.string().nullable(),
  connectionName: z.string(),
  /** The name of the caller. On the desktop, this is the OS user. */
  who: z.string(),
  via: z.enum(['desktop', 'browser', 'rest']),
  /** For example, `service.scale` or `connection.add`. */
  what: z.string(),
  target: z.string(),
  /** One clause, such as `scaled to 5 replicas`. */
  text: z.string(),
  command: z.string().nullable(),
  /** `refused` means that the action never started. */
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
  /** Missing if the entry is not an action, or is from an earlier release. */
  writes: z.array(swarmWrite).optional(),
  /** The always-on host's name, if the entry is from its log. Set only in the desktop window. */
  host: z.string().optional(),
})
export type AuditEntry = z.infer<typeof auditEntry>

export const searchedFields = auditEntry.omit({ id: true, at: true, connectionName: true, writes: true })
export type SearchedEntry = z.infer<typeof searchedFields>

/** A stack-scoped token can see the entry only if it has access to these resources. */
export function auditEntryResources({ what, target }: SearchedEntry): StackResources {
  if (/^(?:service\.|task\.|terminal\.open|port\.forward|volume\.(?:un)?mount)/.test(what))
    return serviceOfTask(target)
  const kind = (['stack', 'secret', 'config', 'network', 'volume'] as const).find((each) =>
    what.startsWith(`${each}.`),
  )
  return kind === undefined ? null : toStackResources(kind, target)
}
