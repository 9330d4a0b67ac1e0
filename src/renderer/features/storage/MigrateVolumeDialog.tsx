// Switches the services that use a volume to a new volume. Can also copy the data and remove the old volume.
import { Checkbox, Select, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { Volume } from '#shared/model/data/volume.ts'
import { draftMigration, suggestMigration } from '#shared/state/migrationForm.ts'
import { findUnpinRisk } from '#shared/state/unpin.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { validateAction } from '../actions/validateAction.ts'
import { shareProfilesQuery, testImageQuery } from './shareQueries.ts'
import { formatCopy } from './volumeLabels.ts'
import classes from './Storage.module.css'
import { INVALID_FOLDER } from '#shared/storage/shareFolder.ts'

export interface MigrateVolumeDialogProps {
  readonly connectionId: string
  readonly volume: Volume
  readonly control: DialogControl
}

export function MigrateVolumeDialog({ connectionId, volume, control }: MigrateVolumeDialogProps) {
  const client = useClient()
  const profiles = useQuery(shareProfilesQuery(client, connectionId))
  const imageQuery = useQuery(testImageQuery(client, connectionId))
  const services = useClusterSelect((state) => state.services)
  const [to, setTo] = useState('local')
  const profile = profiles.data?.find(({ id }) => id === to) ?? null
  const context = { volume, profile, services, image: imageQuery.data?.image ?? '' }
  const suggested = suggestMigration(context)
  const form = useFormState({ initial: suggested, suggested })
  const { name, image, unpin } = form.values
  const { action, folder, isInPlace, needsSourceNode, unpinnable } = draftMigration(context, form.values)
  const willCopy = action.copy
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
              label="Destination"
              data={[
                { value: 'local', label: 'Local disk on each node' },
                ...(profiles.data ?? []).map((each) => ({ value: each.id, label: each.name })),
              ]}
              value={to}
              onChange={(value) => setTo(value ?? to)}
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
              {...form.text('folder')}
              error={folder === null ? INVALID_FOLDER : undefined}
              spellCheck={false}
            />
          )}
          {Boolean(folder) && (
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
            disabled={!suggested.copy || isInPlace}
          />
          {willCopy && (
            <>
              {needsSourceNode && (
                <Select
                  label="Copy from node"
                  placeholder="Choose a node"
                  data={volume.on.map((each) => ({ value: each.nodeId, label: formatCopy(each) }))}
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
          {unpinnable.map((service) => {
            const isChecked = unpin.includes(service.name)
            const others = unpin.filter((each) => each !== service.name)
            return (
              <Checkbox
                key={service.id}
                label={`Let ${service.name} run on any node`}
                // If it is checked, the preview shows the risk as a warning.
                description={isChecked ? undefined : findUnpinRisk(service)}
                checked={isChecked}
                onChange={() => form.set({ unpin: isChecked ? others : [...others, service.name] })}
              />
            )
          })}
          <Checkbox label={`Remove ${volume.name} after the migration`} {...form.checkbox('removeOld')} />
        </div>
      )}
    </DraftActionForm>
  )
}
