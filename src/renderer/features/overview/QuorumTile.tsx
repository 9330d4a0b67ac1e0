// Shows the managers, how many are reachable and how many the quorum needs.
import { useMemo } from 'react'
import { Link } from 'react-router'
import type { ClusterHealth } from '../../../shared/state/cluster.ts'
import type { SwarmNode } from '../../../shared/model/swarm/node.ts'
import { address } from '../../api/pageUrls.ts'
import { useConnectionId } from '../../api/clusterHooks.ts'
import { QuorumDiagram } from '../../ui/chart/QuorumDiagram.tsx'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import { describeQuorum } from './describeQuorum.ts'
import { stripCommonPrefix } from '../../ui/shortHostnames.ts'
import classes from './Overview.module.css'

export interface QuorumTileProps {
  readonly quorum: ClusterHealth['quorum']
  readonly nodes: readonly SwarmNode[]
}

export function QuorumTile({ quorum, nodes }: QuorumTileProps) {
  const shortNames = useMemo(() => stripCommonPrefix(nodes.filter((node) => node.manager !== null)), [nodes])
  const managers = nodes.flatMap(({ id, hostname, manager }) =>
    manager === null
      ? []
      : [
          {
            id,
            name: shortNames.get(id) ?? hostname,
            leader: manager.leader,
            reachable: manager.reachability === 'reachable',
          },
        ],
  )
  const { status, word, sentence } = describeQuorum(quorum)
  const connectionId = useConnectionId()
  return (
    <div className={classes.quorum}>
      <QuorumDiagram managers={managers} href={(manager) => address.node(connectionId, manager.id)} />
      <div>
        <StatusLabel status={status} strong>
          {word}
        </StatusLabel>
        <p>
          {sentence}
          {status === 'bad' && (
            <>
              {' '}
              <Link to={address.recovery(connectionId)}>What to do</Link>
            </>
          )}
        </p>
      </div>
    </div>
  )
}
