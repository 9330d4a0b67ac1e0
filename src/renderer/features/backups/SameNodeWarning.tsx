// Warns about a destination on a node that holds data, because one disk failure would take the data and its backups.
import type { DestinationState } from '#shared/storage/backupOverview.ts'
import { useLiveCluster, useLiveValue } from '#api/clusterHooks.ts'
import type { ClusterStore } from '#api/clusterStore.ts'
import { ConsequenceList } from '#ui/dialog/ConsequenceList.tsx'
import { formatList } from '#ui/format.ts'
import { useBackups } from './useBackups.ts'

/** Returns the name or address of the machine that stores the backups. */
export function findMachine({ place, host }: DestinationState, ownName: string): string | undefined {
  if (place.kind === 'folder') return host ?? ownName
  return place.kind === 'ssh' && place.endpoint.kind === 'ssh' ? place.endpoint.host : undefined
}

interface SameNodeWarningProps {
  readonly connectionId: string
  readonly machine: string | undefined
}

export function SameNodeWarning(props: SameNodeWarningProps) {
  const store = useLiveCluster(props.connectionId)
  return store && <MatchingNode {...props} store={store} />
}

function MatchingNode({
  connectionId,
  machine,
  store,
}: SameNodeWarningProps & { readonly store: ClusterStore }) {
  const wanted = machine?.trim().toLowerCase()
  const node = useLiveValue(store).nodes.find(
    ({ hostname, address }) => wanted && [hostname.toLowerCase(), address].includes(wanted),
  )
  return node && <DataOnNode connectionId={connectionId} machine={node.hostname} />
}

function DataOnNode({ connectionId, machine }: SameNodeWarningProps) {
  const names = (useBackups(connectionId).reading?.data ?? []).flatMap(({ name, node, share, state }) =>
    node === machine && !share && state !== 'unused' && state !== 'excluded' ? name : [],
  )
  if (names.length === 0) return null
  const text = `${machine} also holds ${formatList(names, 2)}. If its disk fails, you lose the data and its backups.`
  return (
    <ConsequenceList
      label="Destination warnings"
      items={[{ tone: 'warn', text, detail: 'Use another server, a mounted share or S3.' }]}
    />
  )
}
