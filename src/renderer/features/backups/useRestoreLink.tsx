// Opens the restore dialog when another page links here with `?restore=<service>`.
import { Button } from '@mantine/core'
import { useEffect } from 'react'
import { useSearchParams } from 'react-router'
import type { DataWithBackups, BackupOverview } from '#shared/storage/backupOverview.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { formatDataKind } from './backupLabels.ts'
import { openRestore } from './RestoreDialog.tsx'
import classes from './Backups.module.css'

export function useRestoreLink(connectionId: string, reading: BackupOverview | null): void {
  const [params, setParams] = useSearchParams()
  const service = params.get('restore')
  useEffect(() => {
    if (service === null || reading?.ended !== true) return
    const rest = new URLSearchParams(params)
    rest.delete('restore')
    setParams(rest, { replace: true })
    const rows = reading.data.filter(
      ({ cluster, services, copies }) => cluster === null && copies.length > 0 && services.includes(service),
    )
    const all = rows.filter(
      (each) => !each.isOld || rows.every(({ name, isOld }) => isOld || name !== each.name),
    )
    const withData = all.filter(({ copies }) => copies.some(({ withoutData }) => !withoutData))
    const restorableData = all.filter(
      (each) => withData.includes(each) || !withData.some(({ name }) => name === each.name),
    )
    if (restorableData.length === 1 && restorableData[0] !== undefined)
      openRestore(connectionId, restorableData[0])
    else
      openDialog(`Restore ${service}`, ({ close }) => (
        <DataChoice connectionId={connectionId} service={service} found={restorableData} onClose={close} />
      ))
    // Omit the other dependencies so that refreshing the list does not reopen the dialog.
    // oxlint-disable-next-line react/exhaustive-deps
  }, [service, reading?.ended])
}

interface DataChoiceProps {
  readonly connectionId: string
  readonly service: string
  readonly found: readonly DataWithBackups[]
  readonly onClose: () => void
}

function DataChoice({ connectionId, service, found: restorableData, onClose }: DataChoiceProps) {
  return (
    <div className={classes.form}>
      <p className={classes.intro}>
        {restorableData.length === 0
          ? `${service} has no backup at any destination. Bring the service’s node back online, or add the destination that holds the service’s backups.`
          : `${service} has backups of several mounts. Restore each mount that the service needs.`}
      </p>
      {restorableData.length > 0 && (
        <ul className={classes.destinations}>
          {restorableData.map((data) => (
            <li key={`${data.dataId} ${data.name}`}>
              <div className={classes.destination}>
                <strong>{data.name}</strong>
                <span>{formatDataKind(data)}</span>
              </div>
              <Button
                size="xs"
                variant="default"
                aria-label={`Restore ${data.name}`}
                onClick={() => openRestore(connectionId, data)}
              >
                Restore…
              </Button>
            </li>
          ))}
        </ul>
      )}
      <div className={classes.footer}>
        <span className={classes.note} />
        <Button variant="default" size="md" onClick={onClose} data-autofocus>
          Close
        </Button>
      </div>
    </div>
  )
}
