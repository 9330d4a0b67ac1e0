// One node: facts, labels, tasks, and its availability.
import { Tabs } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { useParams, useSearchParams } from 'react-router'
import type { SwarmNode } from '../../../shared/model/node.ts'
import type { NodeLink } from '../../../shared/model/nodeLink.ts'
import { mayStillRun } from '../../../shared/model/task.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { address } from '../../api/addresses.ts'
import { useClusterSelect, useConnectionId, useNode, useTasksOfNode } from '../../api/cluster.ts'
import { errorData } from '../../api/followStream.ts'
import { nodeInspectQuery, nodeTasksQuery } from '../../api/queries.ts'
import { CommandLine } from '../../ui/CommandLine.tsx'
import { DetailHead } from '../../ui/DetailHead.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { Pill } from '../../ui/Pill.tsx'
import { RawObject } from '../../ui/RawObject.tsx'
import { nodeStatus } from '../../ui/status.ts'
import { StatusGlyph } from '../../ui/StatusGlyph.tsx'
import { usePageKeys } from '../../ui/usePageKeys.ts'
import { FindingNotice } from '../actions/FindingNotice.tsx'
import { LogsPane } from '../logs/LogsPane.tsx'
import { MetricsPane } from '../metrics/MetricsPane.tsx'
import { MetricsChoices } from '../metrics/MetricsChoices.tsx'
import { NotThere } from '../operations/NotThere.tsx'
import { leftNodes, withLeftNodes } from '../services/taskOrder.ts'
import { TaskTable } from '../services/TaskTable.tsx'
import { WithEnded } from '../services/WithEnded.tsx'
import { NodeTerminalButton } from '../terminals/TerminalButton.tsx'
import { CutOffNotice } from './CutOffNotice.tsx'
import { NodeButtons } from './NodeBulk.tsx'
import { NodeFacts } from './NodeFacts.tsx'
import { FailureMark, NodeFailurePanel } from './NodeFailurePanel.tsx'
import { linkCommand, linkStatus } from './linkWords.ts'
import { NodeLabels } from './NodeLabels.tsx'
import { NodeNow } from './NodeNow.tsx'
import { NodeMenu } from './NodeMenu.tsx'
import { NodeMachine } from './NodeMachine.tsx'
import { roleWord, withoutTasks } from './nodeWords.ts'
import { useNodeLinks } from './useNodeLinks.ts'
import { useNodeKeys } from './useNodeKeys.ts'
import classes from './NodePage.module.css'

export function NodePage() {
  const { node: reference = '' } = useParams()
  const node = useNode(reference)
  const list = { to: address.nodes(useConnectionId()), name: 'nodes' }
  if (node === null) return <NotThere kind="node" reference={reference} list={list} />
  return <Detail key={node.id} node={node} />
}

function Detail({ node }: { readonly node: SwarmNode }) {
  const connectionId = useConnectionId()
  const live = useTasksOfNode(node.id)
  const [search, setSearch] = useSearchParams()
  const tab = search.get('tab') ?? 'tasks'
  const setTab = (next: string | null) =>
    setSearch(next === null || next === 'tasks' ? {} : { tab: next }, { replace: true })
  const nodeLinks = useNodeLinks(connectionId)
  const link = nodeLinks.links?.get(node.id) ?? null
  const linkNow = link === null ? null : linkStatus(link.state)
  const [withEnded, setWithEnded] = useState(false)
  const client = useClient()
  const remembered = useQuery({
    ...nodeTasksQuery(client, connectionId, node.id),
    enabled: withEnded || node.state === 'down',
  })
  const spec = useQuery({ ...nodeInspectQuery(client, connectionId, node.id), enabled: tab === 'spec' })
  const running = live.filter((task) => task.phase === 'running').length
  const health = useClusterSelect((picture) => picture.health)
  // Where it left the swarm, its containers went with that.
  const isDown = node.state === 'down' && !leftNodes(health).has(node.id)
  const all = remembered.data === undefined ? null : withLeftNodes(remembered.data, health)
  const unheard = isDown ? (all?.filter(mayStillRun) ?? null) : null
  const { status, word } = nodeStatus(node, running)
  const press = useNodeKeys()
  usePageKeys(['l', 't'], (key) => press(key, node))
  const logs = useMemo(() => ({ kind: 'node' as const, id: node.id }), [node.id])
  return (
    <div className={classes.page} data-fill>
      <DetailHead
        crumb={{ label: 'Nodes', to: address.nodes(connectionId) }}
        title={node.hostname}
        pill={<Pill status={status}>{word}</Pill>}
        note={roleWord(node)}
        actions={
          <>
            <NodeButtons nodes={[node]} />
            <NodeTerminalButton nodeId={node.id} />
            <NodeMenu node={node} rest />
          </>
        }
      />
      <CutOffNotice connectionId={connectionId} node={node} />
      <FindingNotice kind="nodeLeft" id={node.id} />
      <NodeFacts node={node} tasks={live} />
      {status === 'bad' && node.message !== '' && <p className={classes.message}>{node.message}</p>}
      <Tabs className={classes.tabs} value={tab} onChange={setTab} keepMounted={false}>
        <div className={classes.list}>
          <Tabs.List>
            <Tabs.Tab value="tasks" data-href={address.node(connectionId, node.id)}>
              Tasks <span className={classes.count}>{unheard?.length ?? running}</span>
            </Tabs.Tab>
            <Tabs.Tab value="logs" data-href={address.node(connectionId, node.id, 'logs')}>
              Logs
            </Tabs.Tab>
            <Tabs.Tab value="metrics" data-href={address.node(connectionId, node.id, 'metrics')}>
              Metrics
            </Tabs.Tab>
            <Tabs.Tab value="labels" data-href={address.node(connectionId, node.id, 'labels')}>
              Labels <span className={classes.count}>{Object.keys(node.labels).length}</span>
            </Tabs.Tab>
            <Tabs.Tab
              value="machine"
              data-href={address.node(connectionId, node.id, 'machine')}
              rightSection={
                (linkNow?.status === 'bad' || linkNow?.status === 'warn') && (
                  <StatusGlyph status={linkNow.status} size={13} label={`Link to it: ${linkNow.word}`} />
                )
              }
            >
              Machine
            </Tabs.Tab>
            <Tabs.Tab
              value="failure"
              data-href={address.node(connectionId, node.id, 'failure')}
              rightSection={<FailureMark connectionId={connectionId} node={node} />}
            >
              If it fails
            </Tabs.Tab>
            <Tabs.Tab value="spec" data-href={address.node(connectionId, node.id, 'spec')}>
              Spec
            </Tabs.Tab>
          </Tabs.List>
          {tab === 'tasks' && <WithEnded checked={withEnded} onChange={setWithEnded} />}
          {tab === 'metrics' && <MetricsChoices kind="node" />}
        </div>
        <Tabs.Panel value="tasks" className={classes.panel}>
          {remembered.error !== null && (
            <div className={classes.notice}>
              <ErrorNotice
                error={errorData(remembered.error)}
                title={`${isDown ? 'The' : 'Ended'} tasks of ${node.hostname} could not be read.`}
                onRetry={() => void remembered.refetch()}
              />
            </div>
          )}
          <TaskTable
            label={`Tasks of ${node.hostname}`}
            tasks={withEnded ? (all ?? live) : isDown ? unheard : live}
            withEnded={withEnded}
            of="node"
            {...(isDown
              ? { nothing: [withoutTasks(node), `${node.hostname} is down. Its containers may still run.`] }
              : {})}
          />
        </Tabs.Panel>
        <Tabs.Panel value="logs" className={classes.panel}>
          <LogsPane target={logs} />
        </Tabs.Panel>
        <Tabs.Panel value="metrics" className={classes.panel}>
          <NodeNow nodeId={node.id} />
          <MetricsPane
            subject={{ kind: 'node', id: node.id }}
            name={node.hostname}
            memoryTotal={node.memoryBytes}
          />
        </Tabs.Panel>
        <Tabs.Panel value="labels" className={classes.panel}>
          <NodeLabels node={node} />
        </Tabs.Panel>
        <Tabs.Panel value="machine" className={classes.panel}>
          <NodeMachine connectionId={connectionId} node={node} links={nodeLinks} />
        </Tabs.Panel>
        <Tabs.Panel value="failure" className={classes.panel}>
          <NodeFailurePanel connectionId={connectionId} node={node} />
        </Tabs.Panel>
        <Tabs.Panel value="spec" className={classes.panel}>
          <RawObject
            label={`Spec of ${node.hostname}`}
            value={spec.data}
            error={spec.error === null ? null : errorData(spec.error)}
            onRetry={() => void spec.refetch()}
          />
        </Tabs.Panel>
      </Tabs>
      {tab !== 'metrics' && tab !== 'logs' && (
        <div className={classes.command}>
          <CommandLine commands={commandOf(tab, node, link)} />
        </div>
      )}
    </div>
  )
}

function commandOf(tab: string, node: SwarmNode, link: NodeLink | null): string {
  if (tab === 'tasks') return `docker node ps ${node.id} --no-trunc`
  if (tab === 'machine' && link !== null) return linkCommand(link)
  return `docker node inspect ${node.id}`
}
