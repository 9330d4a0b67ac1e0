// One audit log entry: the action, the user and the outcome.
import type { ReactNode } from 'react'
import type { AuditEntry } from '#shared/model/audit.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import type { LabeledStatus } from '#ui/status/status.ts'
import classes from './Timeline.module.css'
import { operationStatuses } from '../operations/operationStatus.ts'
import { toAuditSentence } from '#shared/actions/auditSentence.ts'
import { formatActor } from '#shared/state/activityText.ts'

export interface AuditRowProps {
  readonly entry: AuditEntry
  /** Also shows the cluster name, for lists that span several clusters. */
  readonly withCluster?: boolean
  /** True if the page URL points to this entry. The row is then highlighted. */
  readonly isCurrent?: boolean
  /** Rendered before the user name. */
  readonly children?: ReactNode
}

export function AuditRow({ entry, withCluster = false, isCurrent = false, children }: AuditRowProps) {
  const { status, word } = auditStatus(entry)
  const { parts, detail } = toAuditSentence(entry)
  const [before, target, after] = parts
  const targetsCluster = target === entry.connectionName
  return (
    <li className={classes.row} aria-current={isCurrent || undefined} tabIndex={isCurrent ? -1 : undefined}>
      <StatusGlyph status={status} size={14} label={word} />
      <span className={classes.time}>
        <RelativeTime at={entry.at} />
      </span>
      {withCluster && !targetsCluster && entry.connectionName !== '' && (
        <span className={classes.cluster}>{entry.connectionName}</span>
      )}
      <span className={classes.what} title={entry.command ?? undefined}>
        {before}
        <b>{target}</b>
        {after}
        {detail === '' ? '' : ` · ${detail}`}
      </span>
      {children}
      <span className={classes.who}>{formatActor(entry.who, entry.via, entry.host)}</span>
    </li>
  )
}

const outcomes: Readonly<Record<AuditEntry['outcome'], LabeledStatus>> = {
  ...operationStatuses,
  done: { status: 'done', word: 'Done' },
  refused: { status: 'bad', word: 'Refused' },
}

const auditStatus = (entry: Pick<AuditEntry, 'outcome'>): LabeledStatus => outcomes[entry.outcome]
