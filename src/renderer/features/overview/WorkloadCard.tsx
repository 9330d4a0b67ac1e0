import { Button } from '@mantine/core'
import { IconExternalLink } from '@tabler/icons-react'
import { Link } from 'react-router'
import { isStackStopped } from '#shared/model/swarm/stoppedService.ts'
import type { ClusterSnapshot } from '#api/clusterHooks.ts'
import { address } from '#api/pageUrls.ts'
import { Logo } from '#ui/logo/Logo.tsx'
import { findMainImage } from '#ui/logo/logos.ts'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { currentTasks } from '#ui/status/taskPhases.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import { ServicesLoad } from '../metrics/MetricCells.tsx'
import { ServicesTrend } from '../metrics/ServicesTrend.tsx'
import { toStackRow } from '../stacks/stackRows.ts'
import { stackStatus } from '../stacks/stackStatus.ts'
import type { Severity } from '../problems/problemSeverities.ts'
import classes from './Overview.module.css'
import { CardStatus } from './CardStatus.tsx'
import { CardTasks } from './CardTasks.tsx'
import { findWorkloadAddress } from '../stacks/workloadAddress.ts'
import type { Workload } from './workloads.ts'

interface WorkloadCardProps {
  readonly workload: Workload
  readonly state: ClusterSnapshot
  readonly severity: Severity | null
}

export function WorkloadCard({ workload: { kind, id, name, services }, state, severity }: WorkloadCardProps) {
  const { connection, tasksByService } = state
  const totals = toStackRow(name, services, [], kind === 'stack' ? state.health?.reasons : [])
  const status = stackStatus(totals)
  const page = address[kind](connection.id, name)
  const { text, url } = findWorkloadAddress(services, state)
  const ids = services.map((service) => service.id)
  const tasks = ids.flatMap((serviceId) => currentTasks(tasksByService.get(serviceId) ?? []))
  return (
    <li className={classes.card}>
      <div className={classes.row}>
        <Logo image={findMainImage(services)} size={36} />
        <div className={classes.titles}>
          <div className={classes.row}>
            <Link to={page} className={classes.name} title={name}>
              {name}
            </Link>
            <CardStatus {...status} severity={severity} />
          </div>
          {url === null ? (
            <div className={classes.note}>{text}</div>
          ) : (
            <a className={classes.address} href={url} target="_blank" rel="noreferrer" title={`Open ${url}`}>
              <span>{text}</span>
              <IconExternalLink size={13} stroke={1.6} aria-hidden />
            </a>
          )}
        </div>
      </div>
      <div className={classes.usage}>
        {tasks.length === 0 ? (
          <span className={classes.note}>
            Updated <RelativeTime at={totals.updatedAt} suffix="ago" />
          </span>
        ) : (
          <>
            <CardTasks tasks={tasks} owner={name} />
            <span title="Memory">
              <ServicesLoad ids={ids} running={totals.running} of="memory" />
            </span>
            <span className={classes.trend} title="CPU in the last 15 minutes">
              <ServicesTrend subject={{ kind: kind === 'stack' ? kind : 'service', id }} ids={ids} />
            </span>
          </>
        )}
        {kind === 'stack' && isStackStopped(services) ? (
          <ActionButton action={{ kind: 'stack.start', stack: name }}>Start…</ActionButton>
        ) : (
          <Button variant="default" component={Link} to={`${page}/logs`}>
            Logs
          </Button>
        )}
      </div>
    </li>
  )
}
