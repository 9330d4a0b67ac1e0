// Shown if the connected node is a worker. Offers to connect to one of its managers or leave the swarm.
import { useQuery } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { recoveryQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import typography from '#ui/typography.module.css'
import { LeaveButton } from './LeaveButton.tsx'
import { ManagerList } from './ManagerList.tsx'
import type { ProblemPageProps } from './NoSwarmPage.tsx'
import { ProblemLayout } from './ProblemLayout.tsx'
import classes from './Recovery.module.css'

export function ConnectedToWorkerPage({ connection, onRefresh }: ProblemPageProps) {
  const client = useClient()
  const { data, error, refetch } = useQuery(recoveryQuery(client, connection.id))
  return (
    <ProblemLayout
      connection={connection}
      status="idle"
      title={`${connection.name} is a worker, not a manager`}
      description="A worker runs tasks, but only a manager can show or change the cluster. Connect to a manager of this swarm."
      onRefresh={async () => {
        onRefresh()
        await refetch()
      }}
    >
      <Panel title="Managers" {...(data === undefined ? {} : { count: data.managers.length })} flush>
        {data === undefined && error === null && <LoadingRows label="Loading managers" rows={3} />}
        {data === undefined && error !== null && (
          <ErrorNotice
            error={errorData(error)}
            title="The managers could not be loaded."
            onRetry={() => void refetch()}
          />
        )}
        {data !== undefined && <ManagerList connection={connection} managers={data.managers} />}
      </Panel>
      <div className={classes.row}>
        <LeaveButton force={false} />
        <span className={typography.note}>
          This node’s tasks will move to other nodes. The swarm will list this node as down until you remove
          it.
        </span>
      </div>
    </ProblemLayout>
  )
}
