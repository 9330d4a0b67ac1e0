// Shows whether the swarm stores stack revisions, with a button that turns this on or off.
import { useQuery } from '@tanstack/react-query'
import { useEffect } from 'react'
import { useClient } from '#api/ApiProvider.tsx'
import { useOperations } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import classes from './Cluster.module.css'

export function SharedHistoryPanel({ connectionId }: { readonly connectionId: string }) {
  const client = useClient()
  const { data, error, refetch } = useQuery({
    queryKey: [...keys.connection(connectionId), 'historySettings'],
    queryFn: ({ signal }) => client.stacks.historySettings({ connectionId }, { signal }),
    staleTime: 0,
  })
  const changes = useOperations().filter(
    ({ action, state }) => action.kind === 'swarm.shareHistory' && state !== 'running',
  ).length
  useEffect(() => {
    if (changes > 0) void refetch()
  }, [changes, refetch])
  return (
    <Panel
      title="Shared stack history"
      action={
        data !== undefined && (
          <ActionButton size="xs" action={{ kind: 'swarm.shareHistory', on: !data.shared }}>
            {data.shared ? 'Turn off…' : 'Turn on…'}
          </ActionButton>
        )
      }
    >
      {data !== undefined ? (
        <p className={classes.description}>
          {data.shared
            ? 'On. The swarm stores the last five revisions of each stack, so everyone works on the same files.'
            : 'Off. New revisions stay on the computer that deployed them.'}
        </p>
      ) : error === null ? (
        <LoadingRows label="Loading the history setting" rows={1} />
      ) : (
        <ErrorNotice error={errorData(error)} onRetry={() => void refetch()} />
      )}
    </Panel>
  )
}
