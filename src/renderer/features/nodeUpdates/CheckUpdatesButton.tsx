import { Button } from '@mantine/core'
import { notifications } from '@mantine/notifications'
import { useMutation, useQueryClient } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { nodeUpdatesQuery } from '#api/queries.ts'
import { formatPlural } from '#ui/format.ts'
import { notifyError } from '#ui/notice/notifyError.ts'

export function CheckUpdatesButton({ connectionId }: { readonly connectionId: string }) {
  const client = useClient()
  const cache = useQueryClient()
  const check = useMutation({
    mutationFn: () => client.nodeUpdates.check({ connectionId }),
    onError: (error) => notifyError(error),
    onSuccess: (results) => {
      for (const result of results)
        cache.setQueryData(nodeUpdatesQuery(client, connectionId, result.nodeId).queryKey, result)
      const checked = results.flatMap(({ pending }) => pending ?? [])
      const outdated = checked.filter(({ packages }) => packages.length > 0)
      notifications.show({
        color: checked.length === results.length ? 'teal' : 'orange',
        title: `Checked ${checked.length} of ${formatPlural(results.length, 'node')}`,
        message:
          results.find(({ error }) => error !== null)?.error?.message ??
          `Found updates for ${formatPlural(outdated.length, 'node')}.`,
      })
    },
  })
  return (
    <Button variant="default" loading={check.isPending} onClick={() => check.mutate()}>
      Check for updates
    </Button>
  )
}
