import { Button } from '@mantine/core'
import { useMutation } from '@tanstack/react-query'
import type { ActionOf } from '#shared/actions/index.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { formatPlural } from '#ui/format.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'

/** The change moves no task and can be undone, so the dialog opens only if the user has something to read. */
export function PinButton({ pins }: Pick<ActionOf<'service.pin'>, 'pins'>) {
  const act = useActionDialog()
  const client = useClient()
  const connectionId = useConnectionId()
  const pin = useMutation({
    mutationFn: async () => {
      const action = { kind: 'service.pin', pins, inPlace: true } as const
      const { advice = [], consequences } = await client.actions.preview({ connectionId, action })
      if (advice.length > 0 || consequences.some(({ tone }) => tone === 'warn' || tone === 'bad')) act(action)
      else await client.actions.run({ connectionId, action })
    },
    onError: notifyError,
  })
  return (
    <Button size="xs" variant="default" loading={pin.isPending} onClick={() => pin.mutate()}>
      Pin {formatPlural(pins.length, 'service')}
    </Button>
  )
}
