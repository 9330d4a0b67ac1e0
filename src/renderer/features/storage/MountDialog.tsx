// One more mount of a service that runs: which volume, of what, where in its containers.
import { Checkbox, Select, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import { containerPath } from '../../../shared/model/serviceSpec.ts'
import { volumeName } from '../../../shared/actions/storage.ts'
import { passwordPlace, shareOptions } from '../../../shared/storage/shareOptions.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { searched } from '../../ui/searched.ts'
import type { DialogControl } from '../../ui/openDialog.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { shareProfilesQuery } from './shareQueries.ts'
import classes from './Storage.module.css'

export interface MountDialogProps {
  readonly connectionId: string
  readonly control: DialogControl
  /** Names to choose from where no `service` is given. */
  readonly services?: readonly string[]
  readonly service?: string
  /** Which one; asked where left out. */
  readonly volume?: {
    readonly name: string
    readonly options: Readonly<Record<string, string>>
    /** Whose kept password goes where the options hold a masked one. */
    readonly profile?: string | undefined
  }
}

const asItIs = ''

export function MountDialog({ connectionId, control, services = [], ...given }: MountDialogProps) {
  const profiles = useQuery(shareProfilesQuery(useClient()))
  const [typedService, setService] = useState('')
  const [typedName, setName] = useState('')
  const [of, setOf] = useState(asItIs)
  const [target, setTarget] = useState('')
  const [readOnly, setReadOnly] = useState(false)
  const service = given.service ?? typedService
  const name = given.volume?.name ?? typedName.trim()
  const profile = profiles.data?.find(({ id }) => id === of) ?? null
  const parsedName = volumeName.safeParse(name)
  const path = containerPath.safeParse(target)
  const action = useMemo<ActionInput>(
    () => ({
      kind: 'volume.mount',
      service,
      name,
      target: target.trim(),
      readOnly,
      ...(given.volume !== undefined
        ? {
            options: given.volume.options,
            ...(given.volume.profile === undefined ? {} : { profile: given.volume.profile }),
          }
        : profile === null
          ? { options: {} }
          : {
              options: shareOptions(profile.share, profile.password === 'none' ? '' : passwordPlace),
              profile: profile.id,
            }),
    }),
    [service, name, target, readOnly, given.volume, profile],
  )
  const [settled] = useDebouncedValue(action, 250)
  const actions = useMemo<readonly [ActionInput]>(() => [settled], [settled])
  const provisional =
    given.volume === undefined ? `Mount a volume in ${service}` : `Mount ${name} in a service`
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onTitle={control.setTitle}
      onClose={control.close}
      confirm={name === '' ? 'Mount it' : `Mount ${name}`}
      provisional={provisional}
      asked={service !== '' && parsedName.success && path.success}
      settling={settled !== action}
    >
      <div className={classes.form}>
        {given.service === undefined && (
          <Select
            label="Service"
            placeholder="Choose one"
            data={[...services]}
            value={service === '' ? null : service}
            onChange={(value) => setService(value ?? '')}
            {...searched}
            allowDeselect={false}
            data-autofocus
          />
        )}
        {given.volume === undefined && (
          <div className={classes.pair}>
            <TextInput
              label="Volume"
              placeholder="shop_data"
              value={typedName}
              error={typedName === '' || parsedName.success ? undefined : parsedName.error.issues[0]?.message}
              onChange={(event) => setName(event.currentTarget.value)}
              spellCheck={false}
              data-autofocus
            />
            <Select
              label="Source"
              data={[
                { value: asItIs, label: 'As it is, else local' },
                ...(profiles.data ?? []).map((each) => ({ value: each.id, label: each.name })),
              ]}
              value={of}
              onChange={(value) => setOf(value ?? asItIs)}
              allowDeselect={false}
            />
          </div>
        )}
        <TextInput
          label="In the container"
          placeholder="/data"
          value={target}
          error={target === '' || path.success ? undefined : path.error.issues[0]?.message}
          onChange={(event) => setTarget(event.currentTarget.value)}
          spellCheck={false}
        />
        <Checkbox
          label="Read only"
          checked={readOnly}
          onChange={(event) => setReadOnly(event.currentTarget.checked)}
        />
      </div>
    </ActionForm>
  )
}
