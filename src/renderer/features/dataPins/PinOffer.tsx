// Offers to pin services while a node is being added.
import { useState } from 'react'
import { ClusterContext, useClusterSelect, useLiveCluster } from '#api/clusterHooks.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { PinButton } from './PinButton.tsx'
import { usePinSuggestion } from './usePinSuggestion.ts'
import { ExportReminder } from '../storage/ExportReminder.tsx'

export function PinOffer() {
  // A dismissal in a swarm of one node does not count, because no service could move then.
  const [withDismissed] = useState(useClusterSelect(({ nodes }) => nodes.length <= 1))
  const suggestion = usePinSuggestion({ withDismissed, isAddingNode: true })
  if (suggestion === null) return null
  return (
    <AttentionNotice tone="warn" title={suggestion.title} actions={<PinButton pins={suggestion.pins} />}>
      {suggestion.details.join(' ')}
    </AttentionNotice>
  )
}

/** For a page outside the cluster's routes. */
export function NewNodeNotices({ connectionId }: { readonly connectionId: string }) {
  const store = useLiveCluster(connectionId)
  return (
    store && (
      <ClusterContext value={store}>
        <PinOffer />
        <ExportReminder />
      </ClusterContext>
    )
  )
}
