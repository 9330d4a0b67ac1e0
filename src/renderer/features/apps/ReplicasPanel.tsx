// Shows an app's replicas, the nodes they run on and its autoscaling rule.
import { useCallback } from 'react'
import { Link } from 'react-router'
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId, useTasksOfService } from '#api/clusterHooks.ts'
import { useLatestStreamItem } from '#api/useLatestStreamItem.ts'
import { formatList, formatPlural } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { ReplicaBar } from '#ui/status/ReplicaBar.tsx'
import { taskStatus } from '#ui/status/status.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { describeTrigger } from '../ruleTriggers/ruleLabels.ts'
import { toScaleAction, getScaleDisabledReason } from '../services/serviceHelpers.ts'
import { slotKeyOf } from '../services/resolveTask.ts'
import classes from './Apps.module.css'
import { HostNotice } from '#ui/notice/HostNotice.tsx'

const MAX_ROWS = 3

export function ReplicasPanel({ service }: { readonly service: Service }) {
  const connectionId = useConnectionId()
  const nodesById = useClusterSelect((state) => state.nodesById)
  const tasks = useTasksOfService(service.id).filter(({ phase }) => phase !== 'ended')
  const notRunning = tasks.filter(({ phase }) => phase !== 'running')
  const nodes = new Set(
    tasks.flatMap(({ phase, nodeId }) =>
      phase === 'running' ? (nodesById.get(nodeId ?? '')?.hostname ?? []) : [],
    ),
  )
  const load = useLoadRule(service.name)
  return (
    <Panel
      title="Replicas"
      count={<ReplicaBar running={service.running} desired={service.desired} />}
      action={
        <ActionButton
          size="xs"
          action={toScaleAction(service)}
          disabledReason={getScaleDisabledReason(service)}
        >
          Scale…
        </ActionButton>
      }
    >
      <ul className={classes.replicas}>
        {service.desired === 0 && tasks.length === 0 && (
          <li className={classes.faint}>Stopped. Scale the app up to start it.</li>
        )}
        {nodes.size > 0 && (
          <li>
            <StatusLabel status="ok">Running</StatusLabel>
            <Link to={address.service(connectionId, service.name)}>
              on{' '}
              {nodes.size > MAX_ROWS ? formatPlural(nodes.size, 'node') : formatList([...nodes].toSorted())}
            </Link>
          </li>
        )}
        {notRunning.slice(0, MAX_ROWS).map((task) => (
          <li key={task.id}>
            <StatusLabel status={taskStatus(task).status}>{taskStatus(task).word}</StatusLabel>
            <Link to={address.task(connectionId, service.name, slotKeyOf(task))}>{task.name}</Link>
            {task.error !== null && <p className={classes.faint}>{task.error}</p>}
          </li>
        ))}
      </ul>
      {notRunning.length > MAX_ROWS && (
        <Link className={classes.more} to={address.service(connectionId, service.name)}>
          {notRunning.length - MAX_ROWS} more
        </Link>
      )}
      {load !== undefined && (
        <Link className={classes.more} to={address.automation(connectionId)}>
          A rule{load.host !== undefined && ` on ${load.host}`} scales the app between {load.min} and{' '}
          {load.max} replicas, targeting {describeTrigger(load, [])}
        </Link>
      )}
      {load?.host !== undefined && <HostNotice subject="rules" />}
    </Panel>
  )
}

/** Returns the trigger of the service's active autoscaling rule. */
function useLoadRule(service: string) {
  const client = useClient()
  const connectionId = useConnectionId()
  const { value } = useLatestStreamItem(
    useCallback((signal) => client.automation.watch({ connectionId }, { signal }), [client, connectionId]),
  )
  return value?.rules
    .filter(
      ({ on, actions }) =>
        on && actions.some((each) => each.kind === 'service.scale' && each.service === service),
    )
    .map(({ when, host }) => ({ ...when, host }))
    .find((when) => when.kind === 'load')
}
