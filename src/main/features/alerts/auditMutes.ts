import type { Caller } from '#shared/contract/index.ts'
import { NO_CLUSTER, UNTIL_RESOLVED } from '#shared/state/alert.ts'
import { formatUtcTime } from '#shared/text/times.ts'
import type { Core } from '#core/core.ts'
import { addAuditEntry } from '#core/store/addAuditEntry.ts'

export type AuditMutes = ReturnType<typeof createMuteAuditor>

/** Writes one entry for each cluster, because a token may see only some of them. */
export const createMuteAuditor =
  ({ store, clusters }: Pick<Core, 'store' | 'clusters'>) =>
  (
    muted: ReadonlyArray<{ connectionId: string; text: string }>,
    until: string | null,
    caller: Caller,
  ): void => {
    for (const [id, group] of Map.groupBy(muted, ({ connectionId }) => connectionId)) {
      const [first, ...others] = new Set(group.map(({ text }) => text))
      const end = until === UNTIL_RESOLVED ? 'resolved' : formatUtcTime(until ?? '')
      addAuditEntry(store.audit, caller, id === NO_CLUSTER ? null : clusters.connection(id), {
        what: 'setting.mute',
        text: until === null ? 'unmuted' : 'muted',
        target: `“${first}”${others.length === 0 ? '' : ` and ${others.length} more`}`,
        detail: until === null ? '' : `Until ${end}`,
      })
    }
  }
