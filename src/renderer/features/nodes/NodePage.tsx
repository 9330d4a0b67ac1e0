import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { useParams, useSearchParams } from 'react-router'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import { mayStillRun } from '#shared/model/swarm/task.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { address } from '#api/pageUrls.ts'
import {
  useClusterSelect,
  useConnectionId,
  useNode,
  useTasksOfNode,
  useHasServers,
} from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { nodeInspectQuery, nodeTasksQuery } from '#api/queries.ts'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailPage, DetailTabs } from '#ui/page/DetailPage.tsx'
import { JsonSwitch, useIsJsonView } from '#ui/page/JsonSwitch.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import { Pill } from '#ui/status/Pill.tsx'
import { RawJsonView } from '#ui/RawJsonView.tsx'
import { nodeStatus } from '#ui/status/status.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { usePageShortcuts } from '#ui/navigation/usePageShortcuts.ts'
import { HealthProblemNotice } from '../actions/HealthProblemNotice.tsx'
import { LogsPane } from '../logs/LogsPane.tsx'
import { MetricsPane } from '../metrics/MetricsPane.tsx'
import { MetricsControls } from '../metrics/MetricsControls.tsx'
import { NotFound } from '#ui/page/NotFound.tsx'
import { findDepartedNodes, markDepartedTasksStopped } from '../services/taskOrder.ts'
import { TaskTable } from '../services/TaskTable.tsx'
import { StoppedTasksToggle } from '../services/StoppedTasksToggle.tsx'
import { NodeTerminalButton } from '../terminals/TerminalButton.tsx'
import { InterruptedOperationNotice } from './InterruptedOperationNotice.tsx'
import { LostNodeNotice } from './LostNodeNotice.tsx'
import { NodeButtons } from './NodeBulkActions.tsx'
import { NodeFacts } from './NodeFacts.tsx'
import { FailureWarningIcon, NodeFailurePanel } from './NodeFailurePanel.tsx'
import { linkCommand, linkStatus } from '../nodeConnections/formatNodeConnection.ts'
import { NodeDiskPanel } from './NodeDiskPanel.tsx'
import { NodeLiveMetrics } from './NodeLiveMetrics.tsx'
import { NodeMenu } from './NodeMenu.tsx'
import { NodeDetails } from './NodeDetails.tsx'
import { formatRole, formatNoTasks } from '../nodeConnections/nodeHelpers.ts'
import { useNodeConnections } from '../nodeConnections/useNodeConnections.ts'
import { useNodeShortcuts } from './useNodeShortcuts.ts'
import classes from './NodePage.module.css'
import { RecoverNodeButton } from '../problems/RecoverNodeButton.tsx'

export function NodePage() {
  const { node: reference = '' } = useParams()
  const node = useNode(reference)
  const list = { to: address.nodes(useConnectionId()), name: 'nodes' }
  if (node === null) return <NotFound kind="node" reference={reference} list={list} />
  return <Detail key={node.id} node={node} />
}

function Detail({ node }: { readonly node: SwarmNode }) {
  const connectionId = useConnectionId()
  const hasServers = useHasServers()
  const liveTasks = useTasksOfNode(node.id)
  const [search, setSearch] = useSearchParams()
  const tab = search.get('tab') ?? 'tasks'
  const nodeConnections = useNodeConnections(connectionId)
  const link = nodeConnections.links?.get(node.id) ?? null
  const connectionStatus = link === null ? null : linkStatus(link.state)
  const [showStopped, setShowStopped] = useState(false)
  const client = useClient()
  const taskHistory = useQuery({
    ...nodeTasksQuery(client, connectionId, node.id),
    enabled: showStopped || node.state === 'down',
  })
  const isJson = useIsJsonView()
  const spec = useQuery({ ...nodeInspectQuery(client, connectionId, node.id), enabled: isJson })
  const runningCount = liveTasks.filter((task) => task.phase === 'running').length
  const health = useClusterSelect((state) => state.health)
  // Docker reports both unreachable nodes and nodes that left the swarm as down. Only an unreachable node may
  // still be running containers.
  const isDown = node.state === 'down' && !findDepartedNodes(health).has(node.id)
  const isLost =
    node.state === 'down' &&
    health?.reasons.some((each) => each.kind === 'nodeDown' && each.link?.id === node.id) === true
  const allTasks = taskHistory.data === undefined ? null : markDepartedTasksStopped(taskHistory.data, health)
  const possiblyRunning = isDown ? (allTasks?.filter(mayStillRun) ?? null) : null
  const { status, word } = nodeStatus(node, runningCount)
  const handleShortcut = useNodeShortcuts()
  usePageShortcuts(['l', 't'], (key) => handleShortcut(key, node))
  const inspectCommand = `docker node inspect ${node.id}`
  const logs = useMemo(() => ({ kind: 'node' as const, id: node.id }), [node.id])
  return (
    <DetailPage
      head={
        <DetailHeader
          crumb={{ label: 'Nodes', to: address.nodes(connectionId) }}
          title={node.hostname}
          pill={<Pill status={status}>{word}</Pill>}
          note={formatRole(node)}
          actions={
            <>
              {isLost ? (
                <RecoverNodeButton id={node.id} name={node.hostname} isMain />
              ) : (
                <NodeButtons nodes={[node]} />
              )}
              <NodeTerminalButton nodeId={node.id} />
              <NodeMenu node={node} />
            </>
          }
        />
      }
    >
      <DetailTabs
        current={tab}
        href={(id) => address.node(connectionId, node.id, id === 'tasks' ? undefined : id)}
        onChange={(id) => setSearch(id === 'tasks' ? {} : { tab: id }, { replace: true })}
        summary={
          <>
            <InterruptedOperationNotice connectionId={connectionId} node={node} />
            <HealthProblemNotice kind="nodeLeft" id={node.id} />
            <HealthProblemNotice kind="nodeLabels" id={node.id} />
            {node.state === 'down' && <LostNodeNotice node={node} />}
            <NodeFacts node={node} tasks={liveTasks} />
            {status === 'bad' && node.message !== '' && !isLost && (
              <p className={classes.message}>{node.message}</p>
            )}
          </>
        }
        tabs={[
          {
            id: 'tasks',
            label: 'Tasks',
            count: possiblyRunning?.length ?? runningCount,
            command: `docker node ps ${node.id} --no-trunc`,
            tools: <StoppedTasksToggle checked={showStopped} onChange={setShowStopped} />,
            content: (
              <>
                <LoadError
                  error={taskHistory.error}
                  errorTitle={`${isDown ? 'The' : 'Stopped'} tasks on ${node.hostname} could not be read.`}
                  onRetry={() => void taskHistory.refetch()}
                />
                <TaskTable
                  label={`Tasks of ${node.hostname}`}
                  tasks={showStopped ? (allTasks ?? liveTasks) : isDown ? possiblyRunning : liveTasks}
                  showStopped={showStopped}
                  of="node"
                  {...(isDown
                    ? {
                        emptyText: [
                          formatNoTasks(node),
                          `${node.hostname} is down. Its containers may still be running.`,
                        ],
                      }
                    : {})}
                />
              </>
            ),
          },
          { id: 'logs', label: 'Logs', needsHeight: true, content: <LogsPane target={logs} /> },
          {
            id: 'metrics',
            label: 'Metrics',
            tools: <MetricsControls kind="node" />,
            content: (
              <>
                <NodeLiveMetrics nodeId={node.id} />
                <MetricsPane
                  subject={{ kind: 'node', id: node.id }}
                  name={node.hostname}
                  memoryTotal={node.memoryBytes}
                  diskDetails={link && <NodeDiskPanel connectionId={connectionId} node={node} link={link} />}
                />
              </>
            ),
          },
          {
            id: 'details',
            label: 'Details',
            tools: <JsonSwitch />,
            command: isJson || link === null ? inspectCommand : linkCommand(link),
            icon: (connectionStatus?.status === 'bad' || connectionStatus?.status === 'warn') && (
              <StatusGlyph
                status={connectionStatus.status}
                size={13}
                label={`Connection: ${connectionStatus.word}`}
              />
            ),
            content: isJson ? (
              <RawJsonView
                label={`Spec of ${node.hostname}`}
                value={spec.data}
                error={spec.error === null ? null : errorData(spec.error)}
                onRetry={() => void spec.refetch()}
              />
            ) : (
              <NodeDetails connectionId={connectionId} node={node} links={nodeConnections} />
            ),
          },
          ...((isLost || !hasServers) && tab !== 'failure'
            ? []
            : [
                {
                  id: 'failure' as const,
                  label: 'If this node fails',
                  command: inspectCommand,
                  icon: <FailureWarningIcon connectionId={connectionId} node={node} />,
                  content: <NodeFailurePanel connectionId={connectionId} node={node} />,
                },
              ]),
        ]}
      />
    </DetailPage>
  )
}
