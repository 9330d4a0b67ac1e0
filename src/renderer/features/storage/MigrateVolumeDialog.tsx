// Switches the services that use a volume to a new volume. Can also copy the data and remove the old volume.
import { Checkbox, Select, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { Volume } from '../../../shared/model/data/volume.ts'
import { passwordPlaceholder, shareOptions } from '../../../shared/storage/shareOptions.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useFormState } from '../../ui/form/useFormState.ts'
import type { DialogControl } from '../../ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import { shareProfilesQuery, testImageQuery } from './shareQueries.ts'
import classes from './Storage.module.css'
import { getDataLocations } from './volumeLabels.ts'

export interface MigrateVolumeDialogProps {
  readonly connectionId: string
  readonly volume: Volume
  readonly control: DialogControl
}

/** Increments the name's numeric suffix: `data` becomes `data-2`, and `data-2` becomes `data-3`. */
export function suggestVolumeName(name: string): string {
  const [, stem = name, number] = /^(.*?)(?:-(\d+))?$/.exec(name) ?? []
  return `${stem}-${number === undefined ? 2 : Number(number) + 1}`
}

/** Normalizes the path. Returns null if it contains `.` or `..`, which could point outside the share. */
function normalizeFolderPath(input: string): string | null {
  const segments = input.split(/[/\\]/).flatMap((part) => (part.trim() === '' ? [] : part.trim()))
  return segments.some((part) => part === '.' || part === '..') ? null : segments.join('/')
}

export function MigrateVolumeDialog({ connectionId, volume, control }: MigrateVolumeDialogProps) {
  const client = useClient()
  const profiles = useQuery(shareProfilesQuery(client))
  const imageQuery = useQuery(testImageQuery(client, connectionId))
  const form = useFormState({
    initial: {
      name: suggestVolumeName(volume.name),
      to: 'local',
      typedFolder: '',
      mayCreate: true,
      copy: volume.on.length > 0,
      copyFrom: volume.on[0]?.nodeId ?? null,
      image: '',
      stopFirst: true,
      removeOld: false,
    },
    suggested: { image: imageQuery.data?.image ?? '' },
  })
  const { name, to, typedFolder, mayCreate, copy, copyFrom, image, stopFirst, removeOld } = form.values
  const profile = profiles.data?.find(({ id }) => id === to) ?? null
  const folder = profile === null ? '' : normalizeFolderPath(typedFolder)
  const hasFolder = folder !== null && folder !== ''
  const createFolder = hasFolder && mayCreate
  const share =
    profile === null
      ? {}
      : shareOptions(profile.share, profile.password === 'none' ? '' : passwordPlaceholder)
  const options = hasFolder
    ? { ...share, device: `${(share['device'] ?? '').replace(/\/+$/, '')}/${folder}` }
    : share
  const locations = getDataLocations(volume.on)
  const [targetLocation] = getDataLocations([{ nodeId: '', driver: 'local', options }])
  const isInPlace = profile !== null && locations.length === 1 && locations[0] === targetLocation
  const willCopy = copy && !isInPlace
  const needsSourceNode = willCopy && profile !== null && locations.length > 1
  const action: ActionInput = {
    kind: 'volume.migrate',
    volume: volume.name,
    name: name.trim(),
    options,
    ...(profile === null ? {} : { profile: profile.id }),
    copy: willCopy,
    ...(needsSourceNode && copyFrom !== null ? { copyFrom: [copyFrom] } : {}),
    ...(willCopy ? { image, stopFirst } : {}),
    ...(createFolder ? { image, createFolder } : {}),
    removeOld,
  }
  const nameError =
    name.trim() === volume.name
      ? 'The new volume needs a different name.'
      : validateAction(action).errors?.['name']
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={action}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={`Migrate ${volume.name}`}
      provisional={`Migrate ${volume.name}`}
      isReady={nameError === undefined && folder !== null && (!willCopy || image !== '')}
    >
      {({ refusal }) => (
        <div className={classes.form}>
          <div className={classes.pair}>
            <TextInput
              label="New name"
              {...form.text('name')}
              error={nameError ?? (refusal?.field === 'name' ? refusal.message : undefined)}
              spellCheck={false}
              data-autofocus
            />
            <Select
              label="Source"
              data={[
                { value: 'local', label: 'Local disk on each node' },
                ...(profiles.data ?? []).map((each) => ({ value: each.id, label: each.name })),
              ]}
              {...form.select('to')}
            />
          </div>
          {profiles.data?.length === 0 && (
            <p className={classes.description}>
              To migrate to an NFS or CIFS share, first add it under Storage ▸ Shares.
            </p>
          )}
          {profile !== null && (
            <TextInput
              label="Folder in the share"
              placeholder="None"
              {...form.text('typedFolder')}
              error={folder === null ? 'The path must not contain “.” or “..” segments.' : undefined}
              spellCheck={false}
            />
          )}
          {hasFolder && (
            <Checkbox label="Create the folder if it does not exist" {...form.checkbox('mayCreate')} />
          )}
          <Checkbox
            label="Copy the data"
            description={
              isInPlace ? 'Both volumes point to the same location, so nothing will be copied.' : undefined
            }
            error={refusal?.field === 'copy' ? refusal.message : undefined}
            {...form.checkbox('copy')}
            checked={willCopy}
            disabled={volume.on.length === 0 || isInPlace}
          />
          {willCopy && (
            <>
              {needsSourceNode && (
                <Select
                  label="Copy from node"
                  data={volume.on.map(({ nodeId, hostname }) => ({ value: nodeId, label: hostname }))}
                  {...form.field('copyFrom')}
                />
              )}
              <Checkbox
                label="During the copy, stop services that use the volume"
                {...form.checkbox('stopFirst')}
              />
              <TextInput label="Helper image for the copy" {...form.text('image')} spellCheck={false} />
            </>
          )}
          <Checkbox label={`Remove ${volume.name} after the migration`} {...form.checkbox('removeOld')} />
        </div>
      )}
    </DraftActionForm>
  )
}
