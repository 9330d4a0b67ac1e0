// A dialog that rolls a service back, either to the previous spec that Docker stores or to an older image
// from Swarmdeck's activity history.
import { Radio, Stack } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useContext } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import { describeBuiltImage } from '#shared/compose/builtImages.ts'
import { capitalize } from '#shared/text/strings.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useLiveCluster } from '#api/clusterHooks.ts'
import { keys } from '#api/queries.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { imageParts } from '#ui/format.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { ActionForm } from '../actions/ActionForm.tsx'
import { findEarlierImages } from './earlierImages.ts'
import { useReleases } from './useReleases.ts'
import { ActionOriginContext, type ActionDialogProps } from '../actions/useActionDialog.tsx'

type RollbackAction = Extract<ActionInput, { readonly kind: 'service.rollback' }>

export interface RollbackDialogProps extends Omit<ActionDialogProps, 'actions'> {
  readonly action: RollbackAction
}

/** Returns a short image name, such as `web:4.12.0`. */
function formatShortImageName(image: string): string {
  const { name, tag, digest } = imageParts(image)
  return tag === '' ? `${name}@${digest}` : `${name}:${tag}`
}

/** Keeps the list short. The service page shows the full history. */
const MAX_OLDER_IMAGES = 5

export function RollbackDialog({ action, ...common }: RollbackDialogProps) {
  const client = useClient()
  const { connectionId } = common
  const cluster = useLiveCluster(connectionId)?.get()
  const service = cluster?.services.find(({ id, name }) => id === action.service || name === action.service)
  const events = useQuery({
    queryKey: [...keys.connection(connectionId), 'updates', service?.name],
    queryFn: ({ signal }) =>
      client.cluster.events({ connectionId, name: service?.name, limit: 300 }, { signal }),
    enabled: service !== undefined,
  }).data
  const releases = useReleases(connectionId, service)
  const isUndo = useContext(ActionOriginContext).undoes !== undefined
  const olderImages =
    service === undefined || isUndo
      ? []
      : findEarlierImages(events ?? [], service.image, cluster?.nodes).slice(0, MAX_OLDER_IMAGES)
  // Store the action when the user chooses an image. If it were rebuilt on each render, `from` would always
  // match the running image, and a change by someone else would go undetected.
  const form = useFormState<{ image: string; actions: readonly [ActionInput] }>({
    initial: { image: '', actions: [action] },
  })
  const choose = (image: string) =>
    form.set({
      image,
      actions: [
        image === '' || service === undefined
          ? action
          : { kind: 'service.image', service: service.name, image, from: service.image },
      ],
    })
  return (
    <ActionForm
      {...common}
      actions={form.values.actions}
      confirm="Roll back"
      hasField={olderImages.length > 0}
    >
      {olderImages.length > 0 && (
        <Radio.Group label="Roll back to" value={form.values.image} onChange={choose}>
          <Stack gap={4} mt={4}>
            <Radio value="" label="The previous version, with all its settings" data-autofocus />
            {olderImages.map((each) => (
              <Radio
                key={each.image}
                value={each.image}
                label={
                  capitalize(describeBuiltImage(each.image, releases) ?? '') ||
                  formatShortImageName(each.image)
                }
                description={
                  <>
                    Changes only the image. This image was last used{' '}
                    <RelativeTime at={each.until} suffix="ago" />.
                  </>
                }
              />
            ))}
          </Stack>
        </Radio.Group>
      )}
    </ActionForm>
  )
}
