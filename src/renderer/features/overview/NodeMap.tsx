// Shows a few nodes with their tasks.
import { memo, useMemo } from 'react'
import { Link, useNavigate } from 'react-router'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { formatBytes, formatCores, formatPlural } from '#ui/format.ts'
import { AddNodeButton } from '../nodes/addNode/AddNodeButton.tsx'
import { JoinTokensButton } from '../nodes/JoinTokensButton.tsx'
import { useProblems } from '../problems/useProblems.ts'
import classes from './Overview.module.css'
import { NodeTile } from './NodeTile.tsx'
import { nodeTiles } from './nodeTiles.ts'
import { Section } from './Section.tsx'

const MAX_TILES = 8
/** A larger swarm gets one row. */
const TRUNCATED_TILES = 4

export const NodeMap = memo(function Nodes({ state }: { readonly state: ClusterSnapshot }) {
  const { connection, nodes, tasksByNode } = state
  const navigate = useNavigate()
  const { severities } = useProblems()
  const { tiles, hidden, hiddenUnhealthy } = useMemo(
    () =>
      nodeTiles({ nodes, tasksByNode }, nodes.length > MAX_TILES ? TRUNCATED_TILES : MAX_TILES, severities),
    [nodes, tasksByNode, severities],
  )
  const cores = formatCores(nodes.reduce((sum, node) => sum + node.nanoCpus, 0))
  const memory = formatBytes(nodes.reduce((sum, node) => sum + node.memoryBytes, 0))
  const isScoped = connection.stacks !== undefined
  return (
    <Section
      title="Nodes"
      note={`${cores} · ${memory}${isScoped ? ' · only the tasks of your stacks' : ''}`}
      actions={
        !isScoped && (
          <>
            <JoinTokensButton />
            <AddNodeButton onClick={() => void navigate(address.addNode(connection.id))} />
          </>
        )
      }
    >
      <ul className={classes.nodes} data-count={tiles.length}>
        {tiles.map(({ node, status, tasks, severity }) => (
          <NodeTile key={node.id} node={node} tasks={tasks} {...status} severity={severity} />
        ))}
      </ul>
      {hidden > 0 && (
        <p className={classes.note}>
          <Link to={address.nodes(connection.id)}>
            {formatPlural(hidden, 'more node')},{' '}
            {hiddenUnhealthy === 0 ? 'all ready' : `${hiddenUnhealthy} of them not ready`}
          </Link>
        </p>
      )}
    </Section>
  )
})
