// The side pane that shows the selected service next to the list in wide windows.
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { serviceStatus } from '#ui/status/status.ts'
import type { PaneProps } from '#ui/table/DataTable.tsx'
import { DetailsPaneLayout, PaneList } from '#ui/table/DetailsPaneLayout.tsx'
import { MetricsPane } from '../metrics/MetricsPane.tsx'
import { ServiceFacts } from './ServiceFacts.tsx'
import { ServiceDiagnosis } from './ServiceDiagnosis.tsx'
import { findReplacedTasks } from './taskOrder.ts'
import { TaskTable } from './TaskTable.tsx'
import { useServiceTasks } from './useServiceTasks.ts'
import classes from './ServicesPage.module.css'

export function ServicePane({ row: service, isBeside, onClose }: PaneProps<Service>) {
  const connectionId = useConnectionId()
  const { tasks, error } = useServiceTasks(connectionId, service.id)
  const visibleTaskCount = tasks === null ? service.running : tasks.length - findReplacedTasks(tasks).size
  return (
    <DetailsPaneLayout
      label={`Details of ${service.name}`}
      status={serviceStatus(service)}
      name={service.name}
      to={address.service(connectionId, service.name)}
      isBeside={isBeside}
      onClose={onClose}
    >
      <ServiceFacts service={service} connectionId={connectionId} />
      <div className={classes.diagnosis}>
        <ServiceDiagnosis service={service} tasks={tasks} />
      </div>
      <div className={classes.panels}>
        <PaneList rows={visibleTaskCount}>
          <Panel title="Tasks" count={visibleTaskCount} flush grow>
            {error === null ? (
              <TaskTable
                label={`Tasks of ${service.name}`}
                tasks={tasks}
                showStopped={false}
                of="service"
                diagnosis={service.reason}
              />
            ) : (
              <ErrorNotice error={error} title={`Could not load the tasks for ${service.name}.`} />
            )}
          </Panel>
        </PaneList>
        <Panel title="Metrics" flush grow>
          <MetricsPane subject={{ kind: 'service', id: service.id }} name={service.name} tasks={tasks} />
        </Panel>
      </div>
    </DetailsPaneLayout>
  )
}
