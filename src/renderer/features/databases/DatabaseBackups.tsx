// Shows a database's last backup, and suggests a backup rule if it has none.
import { Anchor, Button } from '@mantine/core'
import { Link } from 'react-router'
import type { AppErrorData } from '#shared/errors.ts'
import type { AutomationRule } from '#shared/state/automation.ts'
import { isHostMissing } from '#shared/state/clusterHost.ts'
import type { DataWithBackups } from '#shared/storage/backupOverview.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { useClusterHost } from '#api/useClusterHost.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { InitialTriggerContext } from '../ruleTriggers/useTrigger.ts'
import { formatSchedule } from '../ruleTriggers/ruleLabels.ts'
import { BackUpDialog } from '../backups/BackUpDialog.tsx'
import { getDataStatus } from '../backups/backupLabels.ts'
import { useBackups, useRules } from '../backups/useBackups.ts'
import classes from './Databases.module.css'

export interface DatabaseBackups {
  /** The database's entry in the backup overview. Undefined while loading, and null if it has no entry. */
  readonly data: DataWithBackups | null | undefined
  /**
   * The database's backup rule, or null if it has none. Undefined while loading, or if the database is
   * excluded from backups.
   */
  readonly rule: AutomationRule | null | undefined
  readonly error: AppErrorData | null
}

type DatabaseService = Pick<Service, 'name' | 'stack'>

const backsUp = ({ on, actions }: AutomationRule, { name, stack }: DatabaseService): boolean =>
  on &&
  actions.some(
    (action) =>
      action.kind === 'backup.create' &&
      (action.sources.length === 0
        ? action.stack === undefined || action.stack === stack
        : action.sources.some((each) => each.kind === 'database' && each.service === name)),
  )

export function useDatabaseBackups(): (service: DatabaseService) => DatabaseBackups {
  const connectionId = useConnectionId()
  const { reading, error } = useBackups(connectionId)
  const host = useClusterHost()
  const rules = useRules(connectionId)
  return (service) => {
    const data = reading?.data.find(
      (each) => each.kind !== 'volume' && each.name === service.name && each.cluster === null,
    )
    const isKnown = rules !== null && data?.excluded !== true && !isHostMissing(host)
    return {
      data: data ?? (reading?.ended === true ? null : undefined),
      rule: isKnown ? (rules.find((rule) => backsUp(rule, service)) ?? null) : undefined,
      error,
    }
  }
}

export function LastBackup({ backups: { data, rule, error } }: { readonly backups: DatabaseBackups }) {
  const connectionId = useConnectionId()
  if (data === undefined) return <span className={classes.faint}>{error?.message ?? 'Loading'}</span>
  // The backups of a removed database with the same name are still listed.
  const [newest] = data === null || data.state === 'none' ? [] : data.copies
  const state =
    data === null || ['none', 'backedUp', 'unused'].includes(data.state) ? null : getDataStatus(data)
  return (
    <div className={classes.line}>
      {newest === undefined ? (
        data?.state !== 'unknown' && <span>None yet</span>
      ) : (
        <Anchor component={Link} to={address.backups(connectionId)} inherit>
          <RelativeTime at={newest.createdAt} suffix="ago" />, in {newest.destination}
        </Anchor>
      )}
      {state !== null && <StatusLabel status={state.status}>{state.word}</StatusLabel>}
      {rule && (
        <Anchor component={Link} to={address.automation(connectionId)} size="sm">
          {rule.when.kind === 'schedule' ? `Runs ${formatSchedule(rule.when)}` : rule.name}
        </Anchor>
      )}
    </div>
  )
}

export function BackupSuggestion({ name }: { readonly name: string }) {
  const blocked = useDisabledReason('cluster')
  const connectionId = useConnectionId()
  const selection = { kind: 'sources', sources: [{ kind: 'database', service: name }] } as const
  const openScheduleDialog = (): void =>
    openDialog(`Back up ${name}`, (control) => (
      <InitialTriggerContext value="schedule">
        <BackUpDialog connectionId={connectionId} selection={selection} control={control} />
      </InitialTriggerContext>
    ))
  return (
    <AttentionNotice
      tone="warn"
      title={`${name} has no backup rule.`}
      actions={
        <DisabledReason reason={blocked}>
          <Button size="xs" variant="default" onClick={openScheduleDialog}>
            Back up daily…
          </Button>
        </DisabledReason>
      }
    >
      The database is stored on a single node’s disk.
    </AttentionNotice>
  )
}
