// Adds a volume mount to a running service.
import { Checkbox, Select, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { z } from 'zod'
import type { ActionInput } from '#shared/actions/index.ts'
import { containerPath } from '#shared/services/serviceSpec.ts'
import { volumeName } from '#shared/actions/storage.ts'
import { passwordPlaceholder, shareOptions } from '#shared/storage/shareOptions.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { validate } from '#ui/form/validation.ts'
import { searchableSelectProps } from '../../theme/searchableSelectProps.ts'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import { shareProfilesQuery } from './shareQueries.ts'
import type { FolderFields } from './useCreateShareFolder.ts'
import classes from './Storage.module.css'

export interface MountDialogProps {
  readonly connectionId: string
  readonly control: DialogControl
  /** The services that the user can choose from. Ignored if `service` is set. */
  readonly services?: readonly string[]
  readonly service?: string
  /** The volume to mount. If omitted, the user enters a volume in the dialog. */
  readonly volume?: {
    readonly name: string
    readonly options: Readonly<Record<string, string>>
    /**
     * The ID of the saved network share that holds the password. If set, the password in `options` is a
     * placeholder.
     */
    readonly profile?: string | undefined
    readonly folderFields?: FolderFields
  }
}

const defaultSource = ''
const requiredFields = z.object({ service: z.string().min(1), name: volumeName, target: containerPath })

export function MountDialog({ connectionId, control, services = [], ...preset }: MountDialogProps) {
  const profiles = useQuery(shareProfilesQuery(useClient(), connectionId))
  const form = useFormState({
    initial: {
      service: preset.service ?? '',
      name: preset.volume?.name ?? '',
      of: defaultSource,
      target: '',
      readOnly: false,
    },
    validate: (values) => validate(requiredFields, values),
    quietIfEmpty: ['service', 'name', 'target'],
  })
  const { service, of, target, readOnly } = form.values
  const name = form.values.name.trim()
  const profile = profiles.data?.find(({ id }) => id === of) ?? null
  const action: ActionInput = {
    kind: 'volume.mount',
    service,
    name,
    target: target.trim(),
    readOnly,
    ...(preset.volume !== undefined
      ? {
          options: preset.volume.options,
          ...preset.volume.folderFields,
          ...(preset.volume.profile === undefined ? {} : { profile: preset.volume.profile }),
        }
      : profile === null
        ? { options: {} }
        : {
            options: shareOptions(profile.share, profile.password === 'none' ? '' : passwordPlaceholder),
            profile: profile.id,
          }),
  }
  const provisional =
    preset.volume === undefined ? `Mount a volume in ${service}` : `Mount ${name} in a service`
  return (
    <DraftActionForm
      connectionId={connectionId}
      action={action}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={name === '' ? 'Mount volume' : `Mount ${name}`}
      provisional={provisional}
      isReady={form.isValid}
    >
      <div className={classes.form}>
        {preset.service === undefined && (
          <Select
            label="Service"
            placeholder="Choose a service"
            data={[...services]}
            {...form.select('service')}
            value={service === '' ? null : service}
            {...searchableSelectProps}
            data-autofocus
          />
        )}
        {preset.volume === undefined && (
          <div className={classes.pair}>
            <TextInput
              label="Volume"
              placeholder="shop_data"
              {...form.text('name')}
              spellCheck={false}
              data-autofocus
            />
            <Select
              label="Source"
              data={[
                { value: defaultSource, label: 'Existing or new local volume' },
                ...(profiles.data ?? []).map((each) => ({ value: each.id, label: each.name })),
              ]}
              {...form.select('of')}
            />
          </div>
        )}
        <TextInput
          label="Path in the container"
          placeholder="/data"
          {...form.text('target')}
          spellCheck={false}
        />
        <Checkbox label="Read only" {...form.checkbox('readOnly')} />
      </div>
    </DraftActionForm>
  )
}
