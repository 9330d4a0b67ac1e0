// Dialog for restoring a backup. The default target is a new volume, which avoids stopping any service.
// Data in a host folder is restored in place by default.
import { Button, Checkbox, Select, TextInput } from '@mantine/core'
import { useState } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { isUsable } from '#shared/storage/backup.ts'
import type { DataWithBackups, BackupSummary } from '#shared/storage/backupOverview.ts'
import { isHostPath } from '#shared/storage/hostPaths.ts'
import { useLiveCluster } from '#api/clusterHooks.ts'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { formatBytes, formatExact } from '#ui/format.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { searchableSelectProps } from '../../theme/searchableSelectProps.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import typography from '#ui/typography.module.css'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { validateAction } from '../actions/validateAction.ts'
import { backupKey, getBackupStatus, formatDataKind } from './backupLabels.ts'
import { initialRestoreOptions } from './initialRestoreOptions.ts'
import { MissingHostNote } from './MissingHostNote.tsx'
import classes from './Backups.module.css'

export const openRestore = (connectionId: string, data: DataWithBackups): void =>
  openDialog(
    `Restore ${data.name}`,
    (control) => <RestoreDialog connectionId={connectionId} data={data} control={control} />,
    880,
  )

interface RestoreDialogProps {
  readonly connectionId: string
  readonly data: DataWithBackups
  readonly control: DialogControl
}

interface RestoreValues {
  readonly chosen: string
  readonly isInPlace: boolean
  /** The volume name that the user entered. If null, the suggested name is used. */
  readonly volume: string | null
  readonly node: string
  readonly move: boolean
}

/** Formats a date like `23dec`, for use in the suggested name of a restored volume. */
const formatDaySuffix = (iso: string): string =>
  new Date(iso)
    .toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })
    .replaceAll(' ', '')
    .toLowerCase()

/** Turns a host path into a valid volume name, such as `shop-uploads` for `/srv/shop/uploads`. */
const toVolumeName = (name: string): string =>
  isHostPath(name)
    ? (name
        .split('/')
        .slice(-2)
        .join('/')
        .match(/[A-Za-z0-9]+/g)
        ?.join('-')
        .slice(0, 200) ?? 'restored')
    : name

function BackupStatus({ backup }: { readonly backup: BackupSummary }) {
  const backupStatus = getBackupStatus(backup)
  if (backupStatus === null) return null
  return (
    <span title={backup.tested?.detail}>
      <StatusLabel status={backupStatus.status}>{backupStatus.word}</StatusLabel>
    </span>
  )
}

export function RestoreDialog({ connectionId, data, control }: RestoreDialogProps) {
  const { name, copies, state } = data
  const act = useActionDialog(connectionId)
  const cluster = useLiveCluster(connectionId)?.get()
  const nodes = [...(cluster?.nodes ?? [])]
  // The services that use this data. The list includes services that have lost access to the data, for example
  // after a node failure, because those services need the restore.
  const dependentServices = (cluster?.services ?? []).filter((service) =>
    data.services.includes(service.name),
  )
  const serviceNames = dependentServices.map((service) => service.name).join(', ')
  // Compute the defaults only once, so that cluster updates do not change the form while the user reads it.
  const [defaults] = useState(() => initialRestoreOptions(data, dependentServices, nodes))
  const defaultBackup = defaults.backup
  const readyHostnames = nodes.filter((each) => each.state === 'ready').map(({ hostname }) => hostname)
  const form = useFormState<RestoreValues>({
    initial: { chosen: '', isInPlace: defaults.isInPlace, volume: null, node: '', move: defaults.move },
    suggested: {
      chosen: defaultBackup === undefined ? '' : backupKey(defaultBackup),
      node: defaults.node ?? readyHostnames[0] ?? '',
    },
  })
  const { chosen, isInPlace, node, move } = form.values
  const backup = copies.find((each) => backupKey(each) === chosen) ?? defaultBackup
  if (backup === undefined) return null
  const volume = form.values.volume ?? `${toVolumeName(name)}-${formatDaySuffix(backup.createdAt)}`
  const action: ActionInput = {
    kind: 'backup.restore',
    destination: backup.destination,
    copy: backup.path,
    name,
    into: isInPlace ? { kind: 'inPlace' } : { kind: 'newVolume', volume, node, move },
  }
  const { errors } = validateAction(action)
  const isUsed = serviceNames !== ''
  // A deleted folder lists no containers, so the preview checks that one mounts it.
  const isContainerFolder = isHostPath(name) && data.services.length === 0
  const hasTarget = isUsed || isContainerFolder
  const isShare = typeof data.share === 'string'
  const isUnreached = state === 'unreached'
  const { isBindMount } = defaults
  const lastFullBackup =
    backup.undersized === true ? copies.find((each) => each.protected === true) : undefined
  const newest = copies.find((each) => isUsable(each) && each.withoutData !== true)
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={action}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={
        !isInPlace
          ? 'Restore into new volume'
          : isUsed
            ? `Stop ${serviceNames} and restore`
            : 'Restore in place'
      }
      provisional={`Restore ${name}`}
      isReady={errors?.['into'] === undefined && (!isInPlace || (hasTarget && !isUnreached))}
    >
      <MissingHostNote connectionId={connectionId} />
      <div className={classes.columns}>
        <fieldset className={classes.column}>
          <legend>Backup to restore</legend>
          <div className={classes.backupList} tabIndex={-1}>
            {copies.map((each) => (
              <label
                key={backupKey(each)}
                className={classes.backupRow}
                data-chosen={each === backup || undefined}
              >
                <input
                  type="radio"
                  name="copy"
                  checked={each === backup}
                  onChange={() => form.set({ chosen: backupKey(each) })}
                  data-autofocus={each === defaultBackup || undefined}
                />
                <span className={classes.timestamp}>{formatExact(each.createdAt)}</span>
                <BackupStatus backup={each} />
                <span>{formatBytes(each.bytes)}</span>
              </label>
            ))}
          </div>
          <span className={typography.faint}>
            {formatDataKind({ ...data, version: backup.version ?? null })}, stored in {backup.destination}.
          </span>
          {backup.withoutData === true && (
            <StatusLabel status="warn">Made while the service ran without its data</StatusLabel>
          )}
          {backup.undersized === true && (
            <StatusLabel status="warn">
              {lastFullBackup === undefined
                ? 'This backup is unusually small'
                : `Unusually small. The last full-size backup is from ${formatExact(lastFullBackup.createdAt)}`}
            </StatusLabel>
          )}
          {newest !== undefined && newest.createdAt > backup.createdAt && (
            <StatusLabel status="warn">A newer backup exists</StatusLabel>
          )}
          {(backup.tested === undefined || backup.tested.inferred === true) &&
            backup.fileProblem === undefined && (
              <span className={classes.inlineRow}>
                <StatusLabel status="idle">Not tested</StatusLabel>
                <Button
                  size="xs"
                  variant="default"
                  onClick={() => {
                    control.close()
                    act({ kind: 'backup.test', destination: backup.destination, copy: backup.path, name })
                  }}
                >
                  Test it first…
                </Button>
              </span>
            )}
        </fieldset>
        <fieldset className={classes.column}>
          <legend>Restore into</legend>
          {data.isFile !== true && (
            <label className={classes.targetOption} data-chosen={!isInPlace || undefined}>
              <input
                type="radio"
                name="into"
                checked={!isInPlace}
                onChange={() => form.set({ isInPlace: false })}
              />
              <div>
                <b>A new volume</b>
                {(isShare || isBindMount) && (
                  <small>
                    {isShare
                      ? 'On one node’s disk, not on the network share.'
                      : `${isContainerFolder ? 'Containers' : 'Services'} will keep using the host folder.`}
                  </small>
                )}
              </div>
            </label>
          )}
          {!isInPlace && (
            <>
              <div className={classes.pair}>
                <TextInput
                  label="Name"
                  {...form.text('volume')}
                  value={volume}
                  error={errors?.['into.volume']}
                  {...plainText}
                />
                <Select
                  label="Node"
                  data={[...new Set(readyHostnames)]}
                  {...form.select('node')}
                  {...searchableSelectProps}
                />
              </div>
              {isUsed && !isBindMount && (
                <Checkbox
                  label={`Then switch ${serviceNames} to the new volume`}
                  {...form.checkbox('move')}
                />
              )}
            </>
          )}
          <label className={classes.targetOption} data-chosen={isInPlace || undefined}>
            <input
              type="radio"
              name="into"
              checked={isInPlace}
              disabled={!hasTarget || isUnreached}
              onChange={() => form.set({ isInPlace: true })}
            />
            <div>
              <b>In place</b>
              <small>
                {isUnreached
                  ? `${data.node ?? backup.node} cannot be reached.${isBindMount ? ' To restore this data on another node, open the page of the lost node.' : ''}`
                  : isUsed
                    ? `Replaces the current data of ${serviceNames}.`
                    : isContainerFolder
                      ? `Replaces the current data of ${data.containers?.join(', ') ?? name}.`
                      : 'No service in this cluster currently uses this data.'}
              </small>
            </div>
          </label>
        </fieldset>
      </div>
    </DraftActionForm>
  )
}
