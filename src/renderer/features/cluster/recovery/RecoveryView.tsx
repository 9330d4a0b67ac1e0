// Shows which managers are up and how to restore quorum.
import { useQuery } from '@tanstack/react-query'
import type { AppErrorData } from '../../../../shared/errors.ts'
import type { Connection } from '../../../../shared/model/connection.ts'
import type { ManagerOutlook, Recovery } from '../../../../shared/model/swarm.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { errorData } from '../../../api/followStream.ts'
import { recoveryQuery } from '../../../api/queries.ts'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import { LoadingRows } from '../../../ui/LoadingRows.tsx'
import { Panel } from '../../../ui/Panel.tsx'
import { QuorumComb } from '../../../ui/QuorumComb.tsx'
import { RelativeTime } from '../../../ui/RelativeTime.tsx'
import typography from '../../../ui/typography.module.css'
import { withoutCommonPart } from '../../overview/shortNames.ts'
import { hostOf } from './advertise.ts'
import { ManagerList } from './ManagerList.tsx'
import type { ProblemPageProps } from './NoSwarmPage.tsx'
import { isUp, quorumSentence } from './outlookWords.ts'
import { RecoverySteps } from './RecoverySteps.tsx'
import { Situation, type SituationProps } from './Situation.tsx'
import classes from './Recovery.module.css'

/** Managers can recover without user action, so keep polling. */
const againMs = 4_000

export interface RecoveryViewProps extends ProblemPageProps {
  /** True if Docker has already reported that quorum is lost. */
  readonly isKnownLost?: boolean
  /** Set if the cluster failed to load for a reason other than lost quorum. */
  readonly problem?: AppErrorData
}

export function RecoveryView({ connection, onLookAgain, isKnownLost = true, problem }: RecoveryViewProps) {
  const client = useClient()
  const { data, error, refetch } = useQuery({
    ...recoveryQuery(client, connection.id),
    refetchInterval: againMs,
  })
  const refused = (data?.managers ?? []).filter(({ state }) => state === 'loginRefused')
  const look = async () => {
    onLookAgain()
    // Retry rejected logins only on request, because servers may ban clients after repeated failures.
    await Promise.allSettled(
      refused.map(({ nodeId }) => client.nodes.testLink({ connectionId: connection.id, node: nodeId })),
    )
    await refetch()
  }
  return (
    <Situation
      connection={connection}
      {...(problem === undefined
        ? headOf(connection.name, data?.quorum ?? (isKnownLost ? false : null))
        : troubleHead(connection.name))}
      onLookAgain={look}
    >
      {problem !== undefined && <ErrorNotice error={problem} />}
      {data === undefined && error === null && <LoadingRows label="Checking each manager" rows={6} />}
      {error !== null && (
        <ErrorNotice
          error={errorData(error)}
          title="The managers could not be checked."
          onRetry={() => void look()}
        />
      )}
      {data !== undefined && <Managers connection={connection} recovery={data} />}
      {data !== undefined && <RecoverySteps connection={connection} recovery={data} />}
    </Situation>
  )
}

/** @param quorum null while it is not known */
function headOf(name: string, quorum: boolean | null): Pick<SituationProps, 'status' | 'title' | 'why'> {
  if (quorum === null) {
    return {
      status: 'busy',
      title: `Managers of ${name}`,
      why: 'Swarmdeck is checking each manager directly.',
    }
  }
  return quorum
    ? {
        status: 'ok',
        title: `${name} has quorum`,
        why: 'A majority of the managers is up, so the swarm accepts changes and replaces failed tasks.',
      }
    : {
        status: 'bad',
        title: `${name} has lost quorum`,
        why: 'Quorum means that a majority of the managers is up. Until it is restored, existing tasks keep running, but nothing can be changed and failed tasks are not replaced.',
      }
}

const troubleHead = (name: string): Pick<SituationProps, 'status' | 'title' | 'why'> => ({
  status: 'bad',
  title: `${name} cannot be shown`,
  why: 'Docker is responding, but did not return the cluster state. Check the managers below for problems.',
})

function Managers({
  connection,
  recovery,
}: {
  readonly connection: Connection
  readonly recovery: Recovery
}) {
  const { managers, asOf, quorum } = recovery
  const shortNames = withoutCommonPart(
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
        <QuorumComb
          managers={managers.map((each) => ({
            id: keyOf(each),
            name: shortNames.get(keyOf(each)) ?? '',
            leader: false,
            // With quorum, a manager that Swarmdeck cannot check is probably still up.
            reachable: isUp(each) || (quorum && ['unknown', 'loginRefused'].includes(each.state)),
            note: isUp(each) ? 'up' : '?',
          }))}
        />
        <p>{quorumSentence(recovery)}</p>
      </div>
      <ManagerList connection={connection} managers={managers} />
    </Panel>
  )
}

/** Some managers have no known node ID. */
const keyOf = ({ nodeId, address }: ManagerOutlook): string => `${nodeId} ${address}`
