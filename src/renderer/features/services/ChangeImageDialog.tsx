// A dialog that changes the image of one service, or updates the images of several services.
import { Checkbox, Select, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useContext, useMemo, useState } from 'react'
import { z } from 'zod'
import type { ActionInput } from '#shared/actions/index.ts'
import type { AppErrorData } from '#shared/errors.ts'
import { imageReference } from '#shared/services/serviceSpec.ts'
import { withoutDigest } from '#shared/text/strings.ts'
import { monoText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { validate } from '#ui/form/validation.ts'
import { UpgradeButton } from '../databases/UpgradeButton.tsx'
import { ActionForm, type ActionFormState } from '../actions/ActionForm.tsx'
import { withoutPreconditions } from '../actions/withoutPreconditions.ts'
import { ApplyToRuleContext } from '../actions/useSaveAsRule.tsx'
import type { ActionDialogProps } from '../actions/useActionDialog.tsx'

type ChangeImage = Extract<ActionInput, { readonly kind: 'service.image' }>

type Actions = readonly [ChangeImage, ...ChangeImage[]]

const imageField = z.object({ image: imageReference })
const VERSION_TAG_PATTERN = /:v?\d+[.-]\d[^:/]*$/
const versionOptions = [
  { value: 'exact', label: 'Exactly this tag' },
  { value: 'build', label: 'The newest build of the current tag' },
  { value: 'patch', label: 'The newest patch version, such as 1.4.x' },
  { value: 'minor', label: 'The newest minor version, such as 1.x' },
] as const

/**
 * If the user chose no new image, selects the newest build of the current tag. An automation rule looks up
 * that tag on each run. With a fixed tag, the rule would undo later upgrades.
 */
function withDefaults(action: ChangeImage): ChangeImage {
  if (action.newest === undefined && action.image !== action.from) return action
  return { ...action, image: withoutDigest(action.image), newest: action.newest ?? 'build' }
}

export interface ImageDialogProps extends Omit<ActionDialogProps, 'actions'> {
  /**
   * One action per service. If there are several services, the user can update their images but cannot enter
   * a different image name.
   */
  readonly actions: Actions
}

export function ChangeImageDialog({ actions: all, ...common }: ImageDialogProps) {
  const [baseActions, setBaseActions] = useState<Actions>([
    withDefaults(all[0]),
    ...all.slice(1).map(withDefaults),
  ])
  const [firstAction] = baseActions
  const isSingleService = baseActions.length === 1
  // `choices` holds only the options that the user changes. The other options stay as they are, because a
  // saved automation rule can set them differently for each service.
  const noChoices: Pick<ChangeImage, 'newest' | 'withRegistryAuth'> = {}
  const form = useFormState({
    initial: { image: firstAction.image, choices: noChoices },
    validate: (values) => validate(imageField, values),
  })
  const { choices } = form.values
  const { newest, withRegistryAuth = false } = { ...firstAction, ...choices }
  const isByVersion = newest === 'patch' || newest === 'minor'
  const [debouncedImage] = useDebouncedValue(form.data?.image ?? firstAction.image, 300)
  const actions = useMemo<Actions>(() => {
    const [first, ...others] = baseActions
    return [
      { ...first, image: debouncedImage, ...choices },
      ...others.map((each) => ({ ...each, ...choices })),
    ]
  }, [baseActions, debouncedImage, choices])
  const offersVersions =
    isByVersion || baseActions.some(({ image }) => VERSION_TAG_PATTERN.test(withoutDigest(image)))
  const handleImageChange = (image: string) => {
    const isCurrentTag = firstAction.newest !== undefined && image.trim() === firstAction.image
    form.set({ image, choices: { ...choices, newest: isCurrentTag ? 'build' : undefined } })
  }
  const chooseVersion = (value: string | null) => {
    const chosen = value === 'build' || value === 'patch' || value === 'minor' ? value : undefined
    // The "newest" options ignore the Image field, so reset the field to the current image.
    form.set({
      ...(chosen !== undefined && { image: firstAction.image }),
      choices: { ...choices, newest: chosen },
    })
  }
  const offerUpgrade = (error: AppErrorData) => (
    <UpgradeButton connectionId={common.connectionId} error={error} onLeave={common.onClose} />
  )
  const versionField = (
    <Select
      label="Version"
      data={versionOptions.filter(({ value }) =>
        value === 'exact'
          ? isSingleService || firstAction.newest === undefined
          : value === 'build' || offersVersions,
      )}
      value={newest ?? 'exact'}
      onChange={chooseVersion}
    />
  )
  const isEditingRule = useContext(ApplyToRuleContext) !== null
  // The version is a rare option for a single update, but the main option of a rule.
  const showsVersion = (kind: ActionFormState['kind']) => !isSingleService || isEditingRule || kind !== 'now'
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={isSingleService ? `Change image of ${firstAction.service}` : 'Update images'}
      isReady={form.isValid}
      isDebouncing={form.isValid && debouncedImage !== form.data?.image}
      onRecheck={() => setBaseActions(withoutPreconditions(baseActions))}
      afterError={offerUpgrade}
      showDetails={firstAction.withRegistryAuth === true}
      renderDetails={({ kind }) => (
        <>
          {!showsVersion(kind) && versionField}
          <Checkbox
            label="Always send registry credentials"
            checked={withRegistryAuth}
            onChange={(event) =>
              form.set({
                choices: { ...choices, withRegistryAuth: event.currentTarget.checked || undefined },
              })
            }
          />
        </>
      )}
    >
      {({ kind }) => (
        <>
          {isSingleService && (
            <TextInput
              label="Image"
              {...form.text('image')}
              onChange={(event) => handleImageChange(event.currentTarget.value)}
              disabled={isByVersion}
              {...monoText}
              data-autofocus
            />
          )}
          {showsVersion(kind) && versionField}
        </>
      )}
    </ActionForm>
  )
}
