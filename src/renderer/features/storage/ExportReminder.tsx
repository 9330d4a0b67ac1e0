// Reminds the user that an NFS export must list a node that is being added.
import { Text } from '@mantine/core'
import { splitLocation } from '#shared/storage/shareLocation.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { formatList } from '#ui/format.ts'

export function ExportReminder() {
  const servers = useClusterSelect(({ services }) => {
    const shares = services.flatMap(({ data }) => Object.values(data.shareLocations ?? {}).map(splitLocation))
    return formatList([...new Set(shares.flatMap(({ kind, server }) => (kind === 'nfs' ? server : [])))], 3)
  })
  if (servers === '') return null
  return (
    <Text size="sm">
      The NFS exports on {servers} must allow the new node’s address, or services will fail there.
    </Text>
  )
}
