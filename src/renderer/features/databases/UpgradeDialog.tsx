// Upgrades a database to a new major version. It preselects the newest version that can import the current data.
import { Autocomplete } from '@mantine/core'
import { upgradeImages, findUpgradeProblem } from '#shared/databases/databaseEngines.ts'
import type { AppDatabase } from '#shared/databases/databaseStateLabels.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { DatabaseActionForm } from './DatabaseActionForm.tsx'

/** @param initialImage The image to prefill, if the user already entered one in another dialog. */
export const openUpgrade = (connectionId: string, database: AppDatabase, initialImage?: string): void =>
  openDialog(
    'Upgrade database',
    (control) => (
      <UpgradeDialog
        connectionId={connectionId}
        database={database}
        initialImage={initialImage}
        control={control}
      />
    ),
    560,
  )

interface UpgradeDialogProps {
  readonly connectionId: string
  readonly database: AppDatabase
  readonly initialImage: string | undefined
  readonly control: DialogControl
}

function UpgradeDialog({
  connectionId,
  database: { engine, service },
  initialImage,
  control,
}: UpgradeDialogProps) {
  const suggestedImages = upgradeImages(engine, service.image)
  const form = useFormState({ initial: { image: initialImage ?? suggestedImages[0] ?? '' } })
  const { image } = form.values
  const problem = findUpgradeProblem(engine, service.image, image.trim())
  const currentVersionText = `${service.name} runs ${withoutDigest(service.image)}.`
  return (
    <DatabaseActionForm
      connectionId={connectionId}
      action={{ kind: 'database.raise', service: service.name, image }}
      {...(problem !== null && { errors: { image: problem } })}
      confirm="Upgrade"
      control={control}
    >
      {(errors) => (
        <Autocomplete
          label="New image"
          description={
            suggestedImages.length > 0
              ? currentVersionText
              : `${currentVersionText} Swarmdeck does not know of a newer version, so enter the image yourself.`
          }
          data={suggestedImages}
          filter={({ options }) => options}
          openOnFocus={false}
          {...form.field('image')}
          error={image === '' ? undefined : errors['image']}
          data-autofocus
          {...plainText}
        />
      )}
    </DatabaseActionForm>
  )
}
