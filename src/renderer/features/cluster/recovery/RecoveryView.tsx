// Shows which managers are up and how to restore quorum.
import { useQuery } from '@tanstack/react-query'
import type { AppErrorData } from '#shared/errors.ts'
import type { Connection } from '#shared/model/connection.ts'
import type { ManagerDiagnosis, Recovery } from '#shared/model/swarm/swarm.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { recoveryQuery } from '#api/queries.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { QuorumDiagram } from '#ui/chart/QuorumDiagram.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import typography from '#ui/typography.module.css'
import { stripCommonPrefix } from '#ui/shortHostnames.ts'
import { hostOf } from './advertiseAddress.ts'
import { ManagerList } from './ManagerList.tsx'
import type { ProblemPageProps } from './NoSwarmPage.tsx'
import { isUp, describeQuorum } from './managerStatus.ts'
import { RecoverySteps } from './RecoverySteps.tsx'
import { ProblemLayout, type ProblemLayoutProps } from './ProblemLayout.tsx'
import classes from './Recovery.module.css'

/** Managers can recover without user action, so keep polling. */
const POLL_INTERVAL_MS = 4_000

export interface RecoveryViewProps extends ProblemPageProps {
  /** True if Docker has already reported that quorum is lost. */
  readonly isKnownLost?: boolean
  /** Set if the cluster failed to load for a reason other than lost quorum. */
  readonly problem?: AppErrorData
}

export function RecoveryView({
  connection,
  onRefresh,
  isKnownLost: isQuorumKnownLost = true,
  problem,
}: RecoveryViewProps) {
  const client = useClient()
  const { data, error, refetch } = useQuery({
    ...recoveryQuery(client, connection.id),
    refetchInterval: POLL_INTERVAL_MS,
  })
  const managersRefusingLogin = (data?.managers ?? []).filter(({ state }) => state === 'loginRefused')
  const refresh = async () => {
    onRefresh()
    // Retry rejected credentials only when the user asks, because servers may ban clients after repeated
    // failed logins.
    await Promise.allSettled(
      managersRefusingLogin.map(({ nodeId }) =>
        client.nodes.testLink({ connectionId: connection.id, node: nodeId }),
      ),
    )
    await refetch()
  }
  return (
    <ProblemLayout
      connection={connection}
      {...(problem === undefined
        ? quorumHeader(connection.name, data?.quorum ?? (isQuorumKnownLost ? false : null))
        : errorHeader(connection.name, problem))}
      onRefresh={refresh}
    >
      {problem !== undefined && problem.code !== 'swarm.stateDamaged' && <ErrorNotice error={problem} />}
      {data === undefined && error === null && <LoadingRows label="Checking each manager" rows={6} />}
      {error !== null && (
        <ErrorNotice
          error={errorData(error)}
          title="The managers could not be checked."
          onRetry={() => void refresh()}
        />
      )}
      {data !== undefined && <Managers connection={connection} recovery={data} />}
      {data !== undefined && <RecoverySteps connection={connection} recovery={data} />}
    </ProblemLayout>
  )
}

/** @param quorum Whether the swarm has quorum, or null until the managers have been checked. */
function quorumHeader(
  name: string,
  quorum: boolean | null,
): Pick<ProblemLayoutProps, 'status' | 'title' | 'description'> {
  if (quorum === null) {
    return {
      status: 'busy',
      title: `Managers of ${name}`,
      description: 'Swarmdeck is checking each manager directly.',
    }
  }
  return quorum
    ? {
        status: 'ok',
        title: `${name} has quorum`,
        description:
          'A majority of the managers is up, so the swarm accepts changes and replaces failed tasks.',
      }
    : {
        status: 'bad',
        title: `${name} has lost quorum`,
        description:
          'Quorum means that a majority of the managers is up. Until quorum is restored, existing tasks keep running, but nothing can be changed and failed tasks are not replaced.',
      }
}

const errorHeader = (
  name: string,
  { code }: AppErrorData,
): Pick<ProblemLayoutProps, 'status' | 'title' | 'description'> =>
  code === 'swarm.stateDamaged'
    ? {
        status: 'bad',
        title: `The Raft state of ${name} is damaged`,
        description:
          'This manager cannot read its record of services, networks and secrets, and restarting Docker will not repair it. Volumes and their data are not affected.',
      }
    : {
        status: 'bad',
        title: `${name} could not be loaded`,
        description:
          'Docker is responding, but did not return the cluster state. Check the managers below for problems.',
      }

function Managers({
  connection,
  recovery,
}: {
  readonly connection: Connection
  readonly recovery: Recovery
}) {
  const { managers, asOf, quorum } = recovery
  const shortNames = stripCommonPrefix(
    managers.map((each) => ({
      id: keyOf(each),
      hostname: each.name === '' ? hostOf(each.address) : each.name,
    })),
  )
  return (
    <Panel
      title="Managers"
      count={managers.length}
      action={
        <span className={typography.small}>
          <RelativeTime at={asOf} suffix="ago" />
        </span>
      }
      flush
    >
      <div className={classes.quorum}>
        <QuorumDiagram
          managers={managers.map((each) => ({
            id: keyOf(each),
            name: shortNames.get(keyOf(each)) ?? '',
            leader: false,
            // If the swarm has quorum, assume that managers are up even if Swarmdeck cannot check them.
            reachable: isUp(each) || (quorum && ['unknown', 'loginRefused'].includes(each.state)),
            note: isUp(each) ? 'up' : '?',
          }))}
        />
        <p>{describeQuorum(recovery)}</p>
      </div>
      <ManagerList connection={connection} managers={managers} />
    </Panel>
  )
}

/** A unique key for a manager. It includes the address, because the node ID may be unknown. */
const keyOf = ({ nodeId, address }: ManagerDiagnosis): string => `${nodeId} ${address}`
