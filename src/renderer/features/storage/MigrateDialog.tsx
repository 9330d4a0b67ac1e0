// Moves a volume's services to a new volume, optionally copying the data and removing the old volume.
import { Checkbox, Select, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { Volume } from '../../../shared/model/volume.ts'
import { passwordPlace, shareOptions } from '../../../shared/storage/shareOptions.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useFormState } from '../../ui/form/useFormState.ts'
import type { DialogControl } from '../../ui/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import { shareProfilesQuery, testImageQuery } from './shareQueries.ts'
import classes from './Storage.module.css'
import { dataPlaces } from './volumeWords.ts'

export interface MigrateDialogProps {
  readonly connectionId: string
  readonly volume: Volume
  readonly control: DialogControl
}

/** `data` to `data-2`, `data-2` to `data-3`. */
export function nextName(name: string): string {
  const [, stem = name, number] = /^(.*?)(?:-(\d+))?$/.exec(name) ?? []
  return `${stem}-${number === undefined ? 2 : Number(number) + 1}`
}

/** Drops empty segments. Returns null for `.` or `..`, which could escape the share. */
function folderPath(typed: string): string | null {
  const parts = typed.split(/[/\\]/).flatMap((part) => (part.trim() === '' ? [] : part.trim()))
  return parts.some((part) => part === '.' || part === '..') ? null : parts.join('/')
}

export function MigrateDialog({ connectionId, volume, control }: MigrateDialogProps) {
  const client = useClient()
  const profiles = useQuery(shareProfilesQuery(client))
  const found = useQuery(testImageQuery(client, connectionId))
  const form = useFormState({
    initial: {
      name: nextName(volume.name),
      to: 'local',
      typedFolder: '',
      mayCreate: true,
      copy: volume.on.length > 0,
      copyFrom: volume.on[0]?.nodeId ?? null,
      image: '',
      stopFirst: true,
      removeOld: false,
    },
    suggested: { image: found.data?.image ?? '' },
  })
  const { name, to, typedFolder, mayCreate, copy, copyFrom, image, stopFirst, removeOld } = form.values
  const profile = profiles.data?.find(({ id }) => id === to) ?? null
  const folder = profile === null ? '' : folderPath(typedFolder)
  const hasFolder = folder !== null && folder !== ''
  const createFolder = hasFolder && mayCreate
  const share =
    profile === null ? {} : shareOptions(profile.share, profile.password === 'none' ? '' : passwordPlace)
  const options = hasFolder
    ? { ...share, device: `${(share['device'] ?? '').replace(/\/+$/, '')}/${folder}` }
    : share
  const places = dataPlaces(volume.on)
  const [next] = dataPlaces([{ nodeId: '', driver: 'local', options }])
  const isInPlace = profile !== null && places.length === 1 && places[0] === next
  const copies = copy && !isInPlace
  const chooses = copies && profile !== null && places.length > 1
  const action: ActionInput = {
    kind: 'volume.migrate',
    volume: volume.name,
    name: name.trim(),
    options,
    ...(profile === null ? {} : { profile: profile.id }),
    copy: copies,
    ...(chooses && copyFrom !== null ? { copyFrom: [copyFrom] } : {}),
    ...(copies ? { image, stopFirst } : {}),
    ...(createFolder ? { image, createFolder } : {}),
    removeOld,
  }
  const nameFault =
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
      isReady={nameFault === undefined && folder !== null && (!copies || image !== '')}
    >
      {({ refusal }) => (
        <div className={classes.form}>
          <div className={classes.pair}>
            <TextInput
              label="New name"
              {...form.text('name')}
              error={nameFault ?? (refusal?.field === 'name' ? refusal.message : undefined)}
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
          {(profiles.data?.length ?? 0) === 0 && (
            <p className={classes.description}>Save an NFS or CIFS share first to migrate to it.</p>
          )}
          {profile !== null && (
            <TextInput
              label="Folder in the share"
              placeholder="None"
              {...form.text('typedFolder')}
              error={folder === null ? 'The path must not contain . or .. as a folder.' : undefined}
              spellCheck={false}
            />
          )}
          {hasFolder && (
            <Checkbox label="Create the folder if it does not exist" {...form.checkbox('mayCreate')} />
          )}
          <Checkbox
            label="Copy the data"
            description={
              isInPlace ? 'Both volumes point to the same location, so nothing is copied.' : undefined
            }
            error={refusal?.field === 'copy' ? refusal.message : undefined}
            {...form.checkbox('copy')}
            checked={copies}
            disabled={volume.on.length === 0 || isInPlace}
          />
          {copies && (
            <>
              {chooses && (
                <Select
                  label="Copy from node"
                  data={volume.on.map(({ nodeId, hostname }) => ({ value: nodeId, label: hostname }))}
                  {...form.field('copyFrom')}
                />
              )}
              <Checkbox label="Stop its services until the copy is done" {...form.checkbox('stopFirst')} />
              <TextInput label="Helper image for the copy" {...form.text('image')} spellCheck={false} />
            </>
          )}
          <Checkbox label={`Remove ${volume.name} at the end`} {...form.checkbox('removeOld')} />
        </div>
      )}
    </DraftActionForm>
  )
}
