// A dialog that moves clusters and their automation rules to the always-on host.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys } from '#api/queries.ts'
import { Details } from '#ui/dialog/Details.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatPlural } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import type { DialogControl } from '#ui/dialog/openDialog.tsx'
import { ClusterMoveList, MoveNotes, MoveNotifications } from './ClusterMoveList.tsx'
import { ChangeDestination, LocalBackupNotices } from './LocalBackups.tsx'
import { ProgressFooter } from './ProgressFooter.tsx'
import { useClusterMoves } from './useClusterMoves.ts'
import classes from './AlwaysOn.module.css'

interface MoveClustersDialogProps {
  /** The name of the always-on host. */
  readonly host: string
  readonly control: DialogControl
}

export function MoveClustersDialog({ host, control }: MoveClustersDialogProps) {
  const client = useClient()
  const plans = useQuery({
    queryKey: [...keys.alwaysOn, 'plan'],
    queryFn: ({ signal }) => client.alwaysOn.plan(undefined, { signal }),
    staleTime: Infinity,
    gcTime: 0,
    retry: false,
  })
  const moves = useClusterMoves(plans.data ?? [], control, () => void plans.refetch())
  const { phase, selected } = moves
  if (moves.destinationChange !== null) return <ChangeDestination {...moves.destinationChange} />
  return (
    <div className={classes.content}>
      {(phase === 'choosing' || phase === 'done') && !plans.isFetching && (
        <LocalBackupNotices backups={moves.localBackups} onChange={moves.changeDestination} />
      )}
      <p>{host} will run the rules of these clusters, even while this computer is off.</p>
      {plans.isPending && <LoadingRows label={`Checking ${host}`} rows={3} />}
      {plans.isError && <ErrorNotice error={errorData(plans.error)} onRetry={() => void plans.refetch()} />}
      {plans.data?.length === 0 && <p>There is no cluster to move.</p>}
      <ClusterMoveList moves={moves} host={host} />
      {phase === 'choosing' ? (
        <>
          <MoveNotifications moves={moves} host={host} />
          <Details>
            <MoveNotes moves={moves} host={host} />
          </Details>
          <div className={classes.footer}>
            <Button variant="default" size="md" onClick={control.close}>
              Cancel
            </Button>
            <Button size="md" disabled={selected.length === 0} onClick={() => void moves.start()}>
              Move {formatPlural(selected.length, 'cluster')}
            </Button>
          </div>
        </>
      ) : (
        <ProgressFooter phase={phase} onStop={moves.stop} onDone={control.close} />
      )}
    </div>
  )
}
