import type { Caller } from '#shared/contract/index.ts'
import type { AuditEntry } from '#shared/model/audit.ts'
import type { AuditLog } from './auditLog.ts'

/** Records a change that has no Docker command. Its outcome defaults to `done`. Returns the entry's ID. */
export function addAuditEntry(
  audit: Pick<AuditLog, 'add'>,
  { user: who, via }: Pick<Caller, 'user' | 'via'>,
  connection: { readonly id: string; readonly name: string } | null,
  change: Pick<AuditEntry, 'what' | 'target' | 'text'> & Partial<Pick<AuditEntry, 'outcome' | 'detail'>>,
): number {
  const location = { connectionId: connection?.id ?? null, connectionName: connection?.name ?? '' }
  return audit.add({ ...location, who, via, command: null, outcome: 'done', detail: '', ...change })
}
