// Upgrades a database to a new major version. Defaults to the newest version that can load its data.
import { Autocomplete } from '@mantine/core'
import { higherImages, whyNotRaised } from '../../../shared/databases/databaseEngines.ts'
import type { AppDatabase } from '../../../shared/databases/databaseRecord.ts'
import { withoutDigest } from '../../../shared/text/words.ts'
import { plainText } from '../../ui/form/inputProps.ts'
import { useFormState } from '../../ui/form/useFormState.ts'
import { openDialog, type DialogControl } from '../../ui/openDialog.tsx'
import { DatabaseForm } from './DatabaseForm.tsx'

/** @param initialImage an image that the user entered in another dialog */
export const openRaise = (connectionId: string, database: AppDatabase, wanted?: string): void =>
  openDialog(
    'Upgrade database',
    (control) => (
      <RaiseDialog connectionId={connectionId} database={database} wanted={wanted} control={control} />
    ),
    560,
  )

interface RaiseDialogProps {
  readonly connectionId: string
  readonly database: AppDatabase
  readonly wanted: string | undefined
  readonly control: DialogControl
}

function RaiseDialog({ connectionId, database: { engine, service }, wanted, control }: RaiseDialogProps) {
  const offered = higherImages(engine, service.image)
  const form = useFormState({ initial: { image: wanted ?? offered[0] ?? '' } })
  const { image } = form.values
  const why = whyNotRaised(engine, service.image, image.trim())
  const runs = `${service.name} runs ${withoutDigest(service.image)}.`
  return (
    <DatabaseForm
      connectionId={connectionId}
      wish={{ kind: 'database.raise', service: service.name, image }}
      {...(why !== null && { errors: { image: why } })}
      confirm="Upgrade"
      control={control}
    >
      {(errors) => (
        <Autocomplete
          label="New image"
          description={
            offered.length > 0
              ? runs
              : `${runs} Swarmdeck does not know of a newer version, so enter the image yourself.`
          }
          data={offered}
          filter={({ options }) => options}
          openOnFocus={false}
          {...form.field('image')}
          error={image === '' ? undefined : errors['image']}
          data-autofocus
          {...plainText}
        />
      )}
    </DatabaseForm>
  )
}
