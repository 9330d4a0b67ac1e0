// One service: its status with the reason, what can be done, its tasks, logs, settings and spec.
import { Tabs } from '@mantine/core'
import { useState } from 'react'
import { useNavigate, useParams } from 'react-router'
import { databaseIn } from '../../../shared/databases/databaseRecord.ts'
import type { Service } from '../../../shared/model/service.ts'
import { shellLine } from '../../../shared/text/shellQuote.ts'
import { address } from '../../api/addresses.ts'
import { serviceOf, useCluster } from '../../api/cluster.ts'
import { CommandLine } from '../../ui/CommandLine.tsx'
import { EmptyState } from '../../ui/EmptyState.tsx'
import { ErrorNotice } from '../../ui/ErrorNotice.tsx'
import { FindingNotice } from '../actions/FindingNotice.tsx'
import { ActivityList } from '../activity/ActivityList.tsx'
import { DatabaseOfService } from '../databases/DatabasesPanel.tsx'
import { MetricsPane } from '../metrics/MetricsPane.tsx'
import { MetricsChoices } from '../metrics/MetricsChoices.tsx'
import { ServiceFacts } from './ServiceFacts.tsx'
import { ServiceHead } from './ServiceHead.tsx'
import { ServiceLogs } from './ServiceLogs.tsx'
import { ServiceReason } from './ServiceReason.tsx'
import { ServiceSettings } from './ServiceSettings.tsx'
import { ServiceSpec } from './ServiceSpec.tsx'
import { pastTasks } from './taskOrder.ts'
import { useServiceTasks } from './useServiceTasks.ts'
import { TaskTable } from './TaskTable.tsx'
import { WithEnded } from './WithEnded.tsx'
import { NoService } from './NoService.tsx'
import classes from './ServicePage.module.css'

const tabs = ['tasks', 'logs', 'metrics', 'settings', 'spec', 'history', 'database'] as const
type Tab = (typeof tabs)[number]

export function ServicePage() {
  const { service: reference = '' } = useParams()
  const picture = useCluster()
  const service = serviceOf(picture, reference)
  if (service === null) {
    return <NoService reference={reference} />
  }
  return <Detail key={service.id} service={service} connectionId={picture.connection.id} />
}

interface DetailProps {
  readonly service: Service
  readonly connectionId: string
}

function Detail({ service, connectionId }: DetailProps) {
  const params = useParams()
  const navigate = useNavigate()
  const tab: Tab = tabs.find((each) => each === params['tab']) ?? 'tasks'
  const [withEnded, setWithEnded] = useState(false)
  const { tasks, error } = useServiceTasks(connectionId, service.id)
  const shownTasks = tasks === null ? null : withEnded ? tasks.length : tasks.length - pastTasks(tasks).size
  const tabHref = (name: string) =>
    address.service(connectionId, service.name, name === 'tasks' ? undefined : name)
  return (
    <div className={classes.page} data-fill>
      <ServiceHead service={service} connectionId={connectionId} />
      <ServiceFacts service={service} connectionId={connectionId} />
      <FindingNotice kind="dataLeft" id={service.id} />
      {service.ports.some(({ mode }) => mode === 'ingress') && <FindingNotice kind="meshMissing" id={null} />}
      <ServiceReason
        key={tab === 'tasks' ? 'whole' : 'folded'}
        service={service}
        tasks={tasks}
        isFolded={tab !== 'tasks'}
      />
      <Tabs
        className={classes.tabs}
        data-bleed={tab === 'logs' || undefined}
        value={tab}
        keepMounted={false}
        onChange={(next) => void navigate(tabHref(next ?? 'tasks'))}
      >
        <div className={classes.list}>
          <Tabs.List>
            <Tabs.Tab value="tasks" data-href={tabHref('tasks')}>
              Tasks {shownTasks !== null && <span className={classes.count}>{shownTasks}</span>}
            </Tabs.Tab>
            <Tabs.Tab value="logs" data-href={tabHref('logs')}>
              Logs
            </Tabs.Tab>
            <Tabs.Tab value="metrics" data-href={tabHref('metrics')}>
              Metrics
            </Tabs.Tab>
            <Tabs.Tab value="settings" data-href={tabHref('settings')}>
              Settings
            </Tabs.Tab>
            <Tabs.Tab value="spec" data-href={tabHref('spec')}>
              Spec
            </Tabs.Tab>
            <Tabs.Tab value="history" data-href={tabHref('history')}>
              History
            </Tabs.Tab>
            {databaseIn(service.labels) !== null && (
              <Tabs.Tab value="database" data-href={tabHref('database')}>
                Database
              </Tabs.Tab>
            )}
          </Tabs.List>
          {tab === 'tasks' && <WithEnded checked={withEnded} onChange={setWithEnded} />}
          {tab === 'metrics' && <MetricsChoices kind="service" />}
        </div>
        <Tabs.Panel value="tasks" className={classes.panel}>
          {error !== null && (
            <div className={classes.notice}>
              <ErrorNotice error={error} title={`Tasks of ${service.name} could not be read.`} />
            </div>
          )}
          <TaskTable label={`Tasks of ${service.name}`} tasks={tasks} withEnded={withEnded} of="service" />
        </Tabs.Panel>
        <Tabs.Panel value="logs" className={classes.panel}>
          <ServiceLogs service={service} tasks={tasks} />
        </Tabs.Panel>
        <Tabs.Panel value="metrics" className={classes.panel}>
          <MetricsPane subject={{ kind: 'service', id: service.id }} name={service.name} tasks={tasks} />
        </Tabs.Panel>
        <Tabs.Panel value="settings" className={classes.panel}>
          <ServiceSettings connectionId={connectionId} service={service} />
        </Tabs.Panel>
        <Tabs.Panel value="spec" className={classes.panel}>
          <ServiceSpec connectionId={connectionId} service={service} />
        </Tabs.Panel>
        <Tabs.Panel value="history" className={classes.panel}>
          <ActivityList
            connectionId={connectionId}
            service={service}
            empty={<EmptyState title="No changes recorded">Updates and failures appear here.</EmptyState>}
          />
        </Tabs.Panel>
        <Tabs.Panel value="database" className={classes.panel}>
          <DatabaseOfService service={service} />
        </Tabs.Panel>
      </Tabs>
      {tab !== 'logs' && tab !== 'metrics' && tab !== 'history' && tab !== 'database' && (
        <div className={classes.command}>
          <CommandLine commands={shellLine(commandOf(tab, service.name))} />
        </div>
      )}
    </div>
  )
}

/** The docker command that prints what the tab shows. */
const commandOf = (
  tab: Exclude<Tab, 'logs' | 'metrics' | 'history' | 'database'>,
  name: string,
): readonly string[] => {
  if (tab === 'tasks') return ['docker', 'service', 'ps', name, '--no-trunc']
  return ['docker', 'service', 'inspect', ...(tab === 'settings' ? ['--pretty'] : []), name]
}
