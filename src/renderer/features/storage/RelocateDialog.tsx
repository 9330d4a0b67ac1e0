// Points NFS or CIFS volumes at a new server or path.
import { Checkbox, TextInput } from '@mantine/core'
import { useState } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { splitLocation, withServer } from '#shared/storage/shareLocation.ts'
import { maskOptionValue } from '#shared/storage/volumeOptions.ts'
import { DraftActionForm } from '../actions/DraftActionForm.tsx'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'
import classes from './Storage.module.css'
import { shareMove, type ShareMove } from '#shared/model/data/networkShare.ts'

interface RelocateDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly action: Extract<ActionInput, { kind: 'volume.relocate' }>
}

const serverOf = (location = ''): string => splitLocation(location.trim()).server

export function RelocateDialog({ action, ...props }: RelocateDialogProps) {
  const [edits, setEdits] = useState<Readonly<Record<number, Partial<ShareMove>>>>({})
  const [allowEmpty, setAllowEmpty] = useState(false)
  const [image, setImage] = useState('')
  const edit = (index: number, change: Partial<ShareMove>) =>
    setEdits({ ...edits, [index]: { ...edits[index], ...change } })
  // The other volumes of a server follow the first one to its new address, until the user edits them.
  const [oldServer, newServer] = [serverOf(action.volumes[0]?.location), serverOf(edits[0]?.location)]
  const volumes = action.volumes.map(({ location = '', ...move }, index) => ({
    ...move,
    location:
      newServer !== '' && serverOf(location) === oldServer ? withServer(location, newServer) : location,
    ...edits[index],
  }))
  const errors = volumes.map((move) => shareMove.safeParse(move).error?.issues[0]?.message)
  const labelOf = (label: string, name: string): string =>
    volumes.length === 1 ? label : `${label} of ${name}`
  return (
    <DraftActionForm
      {...props}
      action={
        errors.some(Boolean)
          ? undefined
          : { ...action, volumes, allowEmpty, image: image.trim() || undefined }
      }
      masked={{
        volumes: volumes.map((move) => ({ ...move, mountOptions: maskOptionValue(move.mountOptions ?? '') })),
      }}
      confirm="Change location"
      details={
        <div className={classes.form}>
          {volumes.map(({ name, mountOptions = '' }, index) => (
            <TextInput
              key={name}
              label={labelOf('Mount options', name)}
              description="The location replaces addr."
              placeholder="Unchanged"
              value={mountOptions}
              onChange={(event) => edit(index, { mountOptions: event.currentTarget.value || undefined })}
              spellCheck={false}
            />
          ))}
          <TextInput
            label="Helper image for the test"
            placeholder="BusyBox"
            value={image}
            onChange={(event) => setImage(event.currentTarget.value)}
            spellCheck={false}
          />
          <Checkbox
            label="Allow an empty location"
            checked={allowEmpty}
            onChange={(event) => setAllowEmpty(event.currentTarget.checked)}
          />
        </div>
      }
    >
      <div className={classes.form}>
        {volumes.map(({ name, location }, index) => (
          <TextInput
            key={name}
            label={labelOf('New location', name)}
            value={location}
            error={errors[index]}
            onChange={(event) => edit(index, { location: event.currentTarget.value })}
            spellCheck={false}
            data-autofocus={index === 0 || undefined}
          />
        ))}
      </div>
    </DraftActionForm>
  )
}
