// A button next to the image field that fills in the newest version from the registry.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useClient } from '../../../api/ApiProvider.tsx'
import { useConnectionId } from '../../../api/cluster.ts'
import { keys } from '../../../api/queries.ts'
import { useStacksBlock } from '../../people/useStackScope.ts'

export interface NewerVersionButtonProps {
  /** Includes the tag, such as `nginx:1.27`. */
  readonly image: string
  readonly onUse: (image: string) => void
}

/** Renders nothing if there is no newer version or the registry is not responding. */
export function NewerVersionButton({ image, onUse }: NewerVersionButtonProps) {
  const client = useClient()
  const connectionId = useConnectionId()
  const { data: tag = null } = useQuery({
    queryKey: [...keys.connection(connectionId), 'newerVersion', image],
    enabled: useStacksBlock() === null,
    staleTime: Infinity,
    queryFn: async ({ signal }) => {
      let newest: string | null = null
      for await (const [found] of client.images.newer({ connectionId, images: [image] }, { signal })) {
        newest = found?.tag ?? null
      }
      return newest
    },
  })
  if (tag === null) return null
  return (
    <Button variant="subtle" size="sm" onClick={() => onUse(image.replace(/:[^:/]*$/, `:${tag}`))}>
      Use {tag}
    </Button>
  )
}
