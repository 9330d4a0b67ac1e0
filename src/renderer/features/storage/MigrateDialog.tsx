// Other options for what uses a volume: what the new one is made of, whether its contents come along, what goes.
import { Checkbox, Select, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { volumeName } from '../../../shared/actions/storage.ts'
import type { Volume } from '../../../shared/model/volume.ts'
import { passwordPlace, shareOptions } from '../../../shared/storage/shareOptions.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import type { DialogControl } from '../../ui/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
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

/** Without empty parts; null if it leaves the share. */
function folderPath(typed: string): string | null {
  const parts = typed.split(/[/\\]/).flatMap((part) => (part.trim() === '' ? [] : part.trim()))
  return parts.some((part) => part === '.' || part === '..') ? null : parts.join('/')
}

export function MigrateDialog({ connectionId, volume, control }: MigrateDialogProps) {
  const client = useClient()
  const profiles = useQuery(shareProfilesQuery(client))
  const found = useQuery(testImageQuery(client, connectionId))
  const [name, setName] = useState(nextName(volume.name))
  const [to, setTo] = useState('local')
  const [typedFolder, setFolder] = useState('')
  const [mayCreate, setMayCreate] = useState(true)
  const [copy, setCopy] = useState(volume.on.length > 0)
  const [copyFrom, setCopyFrom] = useState<string | null>(volume.on[0]?.nodeId ?? null)
  const [typedImage, setImage] = useState<string | null>(null)
  const [stopFirst, setStopFirst] = useState(true)
  const [removeOld, setRemoveOld] = useState(false)
  const image = typedImage ?? found.data?.image ?? ''
  const profile = profiles.data?.find(({ id }) => id === to) ?? null
  const parsed = volumeName.safeParse(name)
  const isSame = name.trim() === volume.name
  const nameFault = isSame ? 'The new volume needs another name.' : parsed.error?.issues[0]?.message
  const folder = profile === null ? '' : folderPath(typedFolder)
  const hasFolder = folder !== null && folder !== ''
  const createFolder = hasFolder && mayCreate
  const options = useMemo(() => {
    if (profile === null) return {}
    const share = shareOptions(profile.share, profile.password === 'none' ? '' : passwordPlace)
    return hasFolder
      ? { ...share, device: `${(share['device'] ?? '').replace(/\/+$/, '')}/${folder}` }
      : share
  }, [profile, hasFolder, folder])
  const places = dataPlaces(volume.on)
  const [next] = dataPlaces([{ nodeId: '', driver: 'local', options }])
  const isInPlace = profile !== null && places.length === 1 && places[0] === next
  const copies = copy && !isInPlace
  const chooses = copies && profile !== null && places.length > 1
  const action = useMemo<ActionInput>(
    () => ({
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
    }),
    [
      volume.name,
      name,
      options,
      profile,
      copies,
      chooses,
      copyFrom,
      image,
      stopFirst,
      createFolder,
      removeOld,
    ],
  )
  const [settled] = useDebouncedValue(action, 250)
  const actions = useMemo<readonly [ActionInput]>(() => [settled], [settled])
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={`Migrate ${volume.name}`}
      provisional={`Migrate ${volume.name}`}
      asked={parsed.success && !isSame && folder !== null && (!copies || image !== '')}
      settling={settled !== action}
    >
      {({ refusal }) => (
        <div className={classes.form}>
          <div className={classes.pair}>
            <TextInput
              label="New name"
              value={name}
              error={nameFault ?? (refusal?.field === 'name' ? refusal.message : undefined)}
              onChange={(event) => setName(event.currentTarget.value)}
              spellCheck={false}
              data-autofocus
            />
            <Select
              label="Source"
              data={[
                { value: 'local', label: 'Each node’s own disk' },
                ...(profiles.data ?? []).map((each) => ({ value: each.id, label: each.name })),
              ]}
              value={to}
              onChange={(value) => setTo(value ?? 'local')}
              allowDeselect={false}
            />
          </div>
          {(profiles.data?.length ?? 0) === 0 && (
            <p className={classes.words}>Save an NFS or CIFS share first to migrate to it.</p>
          )}
          {profile !== null && (
            <TextInput
              label="Folder in the share"
              placeholder="None"
              value={typedFolder}
              error={folder === null ? 'The path must not contain . or .. as a folder.' : undefined}
              onChange={(event) => setFolder(event.currentTarget.value)}
              spellCheck={false}
            />
          )}
          {hasFolder && (
            <Checkbox
              label="Create the folder if it does not exist"
              checked={mayCreate}
              onChange={(event) => setMayCreate(event.currentTarget.checked)}
            />
          )}
          <Checkbox
            label="Copy what is in it"
            description={isInPlace ? 'Both lie in the same place: nothing is copied.' : undefined}
            error={refusal?.field === 'copy' ? refusal.message : undefined}
            checked={copies}
            disabled={volume.on.length === 0 || isInPlace}
            onChange={(event) => setCopy(event.currentTarget.checked)}
          />
          {copies && (
            <>
              {chooses && (
                <Select
                  label="From the node whose data is the right one"
                  data={volume.on.map(({ nodeId, hostname }) => ({ value: nodeId, label: hostname }))}
                  value={copyFrom}
                  onChange={setCopyFrom}
                  allowDeselect={false}
                />
              )}
              <Checkbox
                label="Stop its services until the copy is done"
                checked={stopFirst}
                onChange={(event) => setStopFirst(event.currentTarget.checked)}
              />
              <TextInput
                label="Image that copies"
                value={image}
                onChange={(event) => setImage(event.currentTarget.value)}
                spellCheck={false}
              />
            </>
          )}
          <Checkbox
            label={`Remove ${volume.name} at the end`}
            checked={removeOld}
            onChange={(event) => setRemoveOld(event.currentTarget.checked)}
          />
        </div>
      )}
    </ActionForm>
  )
}
