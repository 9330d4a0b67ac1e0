// Another image for a service, or newer ones for several: refused at the field where it is no reference, with what the update will do beneath.
import { Checkbox, Select, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useMemo, useState } from 'react'
import type { ActionInput } from '../../../shared/actions/index.ts'
import type { AppErrorData } from '../../../shared/errors.ts'
import { imageReference } from '../../../shared/model/serviceSpec.ts'
import { withoutDigest } from '../../../shared/text/words.ts'
import { RaiseInstead } from '../databases/RaiseInstead.tsx'
import { ActionForm } from './ActionForm.tsx'
import { withoutFrom } from './withoutFrom.ts'
import classes from './ImageDialog.module.css'

type ChangeImage = Extract<ActionInput, { readonly kind: 'service.image' }>

type Actions = readonly [ChangeImage, ...ChangeImage[]]

const hasVersion = /:v?\d+[.-]\d[^:/]*$/
const versions = [
  { value: 'exact', label: 'Exactly this tag' },
  { value: 'build', label: 'The newest build of the current tag' },
  { value: 'patch', label: 'The newest patch version, as in 1.4.x' },
  { value: 'minor', label: 'The newest minor version, as in 1.x' },
] as const

/** An unchanged image means the tag that the service has when the action runs, so that a rule never reverts a release. */
function withDefaults(action: ChangeImage): ChangeImage {
  if (action.newest === undefined && action.image !== action.from) return action
  return { ...action, image: withoutDigest(action.image), newest: action.newest ?? 'build' }
}

export interface ImageDialogProps {
  readonly connectionId: string
  /** Of several, each keeps its image: only its tag is looked up again, or goes up. */
  readonly actions: Actions
  readonly onTitle: (title: string) => void
  readonly onClose: () => void
}

export function ImageDialog({ actions: all, ...common }: ImageDialogProps) {
  const [wanted, setWanted] = useState<Actions>([withDefaults(all[0]), ...all.slice(1).map(withDefaults)])
  const [asked] = wanted
  const isOne = wanted.length === 1
  const [typed, setTyped] = useState(asked.image)
  // The actions of a saved rule may differ from each other, so only what the user changes applies to all of them.
  const [choices, setChoices] = useState<Pick<ChangeImage, 'newest' | 'withRegistryAuth'>>({})
  const { newest, withRegistryAuth = false } = { ...asked, ...choices }
  const isByVersion = newest === 'patch' || newest === 'minor'
  const parsed = imageReference.safeParse(typed)
  const error = parsed.success ? null : (parsed.error.issues[0]?.message ?? 'Enter an image.')
  const [settled] = useDebouncedValue(parsed.success ? parsed.data : asked.image, 300)
  const actions = useMemo<Actions>(() => {
    const [first, ...others] = wanted
    return [{ ...first, image: settled, ...choices }, ...others.map((each) => ({ ...each, ...choices }))]
  }, [wanted, settled, choices])
  const offersVersions = isByVersion || wanted.some(({ image }) => hasVersion.test(withoutDigest(image)))
  const changeTyped = (image: string) => {
    setTyped(image)
    const isCurrentTag = asked.newest !== undefined && image.trim() === asked.image
    setChoices({ ...choices, newest: isCurrentTag ? 'build' : undefined })
  }
  const chooseVersion = (value: string | null) => {
    const chosen = value === 'build' || value === 'patch' || value === 'minor' ? value : undefined
    // These choices ignore the field, so it must not show another image.
    if (chosen !== undefined) setTyped(asked.image)
    setChoices({ ...choices, newest: chosen })
  }
  const raiseInstead = (refusal: AppErrorData) => (
    <RaiseInstead connectionId={common.connectionId} refusal={refusal} onLeave={common.onClose} />
  )
  return (
    <ActionForm
      {...common}
      actions={actions}
      confirm={isOne ? `Change image of ${asked.service}` : 'Update images'}
      asked={parsed.success}
      settling={parsed.success && settled !== parsed.data}
      onLookAgain={() => setWanted(withoutFrom(wanted))}
      afterRefusal={raiseInstead}
    >
      {isOne && (
        <TextInput
          label="Image"
          value={typed}
          onChange={(event) => changeTyped(event.currentTarget.value)}
          error={error}
          disabled={isByVersion}
          classNames={{ input: classes.mono ?? '' }}
          autoComplete="off"
          spellCheck={false}
          data-autofocus
        />
      )}
      <Select
        label="Version"
        data={versions.filter(({ value }) =>
          value === 'exact' ? isOne || asked.newest === undefined : value === 'build' || offersVersions,
        )}
        value={newest ?? 'exact'}
        allowDeselect={false}
        onChange={chooseVersion}
      />
      <Checkbox
        label="Send registry credentials"
        checked={withRegistryAuth}
        onChange={(event) => setChoices({ ...choices, withRegistryAuth: event.currentTarget.checked })}
      />
    </ActionForm>
  )
}
