import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { lazy, Suspense, useMemo, useState } from 'react'
import { useParams, useSearchParams } from 'react-router'
import { readDatabaseRecord } from '#shared/databases/databaseStateLabels.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import type { Task } from '#shared/model/swarm/task.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { serviceOf, useCluster } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { serviceInspectQuery } from '#api/queries.ts'
import { DetailPage, DetailTabs } from '#ui/page/DetailPage.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { shortId } from '#ui/format.ts'
import { JsonSwitch, useIsJsonView } from '#ui/page/JsonSwitch.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { LoadError } from '#ui/page/Page.tsx'
import { RawJsonView } from '#ui/RawJsonView.tsx'
import { HealthProblemNotice } from '../actions/HealthProblemNotice.tsx'
import { ActivityList } from '../activity/ActivityList.tsx'
import { DatabaseOfService } from '../databases/DatabasesPanel.tsx'
import { LogsPane } from '../logs/LogsPane.tsx'
import { MetricsPane } from '../metrics/MetricsPane.tsx'
import { MetricsControls } from '../metrics/MetricsControls.tsx'
import { ServiceFacts } from './ServiceFacts.tsx'
import { ServiceHeader } from './ServiceHeader.tsx'
import { ServiceDiagnosis } from './ServiceDiagnosis.tsx'
import classes from './ServicePage.module.css'
import { ServiceSettings } from './ServiceSettings.tsx'
import { findReplacedTasks } from './taskOrder.ts'
import { useServiceTasks } from './useServiceTasks.ts'
import { TaskTable } from './TaskTable.tsx'
import { StoppedTasksToggle } from './StoppedTasksToggle.tsx'
import { ServiceNotFound } from './ServiceNotFound.tsx'

const ServiceEditor = lazy(async () => ({
  default: (await import('./form/ServiceEditor.tsx')).ServiceEditor,
}))
const ServiceFiles = lazy(async () => ({ default: (await import('./ServiceFiles.tsx')).ServiceFiles }))

const tabs = ['tasks', 'logs', 'metrics', 'files', 'settings', 'history', 'database'] as const
type Tab = (typeof tabs)[number]

export function ServicePage() {
  const { service: reference = '' } = useParams()
  const state = useCluster()
  const service = serviceOf(state, reference)
  if (service === null) {
    return <ServiceNotFound reference={reference} />
  }
  return <Detail key={service.id} service={service} connectionId={state.connection.id} />
}

interface DetailProps {
  readonly service: Service
  readonly connectionId: string
}

function Detail({ service, connectionId }: DetailProps) {
  const params = useParams()
  const isReadOnly = useCluster().connection.readOnly
  const isEditing = params['tab'] === 'edit' && !isReadOnly
  const isJson = useIsJsonView()
  const tab: Tab =
    params['tab'] === 'edit' ? 'settings' : (tabs.find((each) => each === params['tab']) ?? 'tasks')
  const [showStopped, setShowStopped] = useState(false)
  const { tasks, error } = useServiceTasks(connectionId, service.id)
  const visibleTaskCount =
    tasks === null ? null : showStopped ? tasks.length : tasks.length - findReplacedTasks(tasks).size
  const Settings = isJson ? ServiceSpec : ServiceSettings
  const tabHref = (name: string) =>
    address.service(connectionId, service.name, name === 'tasks' ? undefined : name)
  return (
    <DetailPage head={<ServiceHeader service={service} connectionId={connectionId} />}>
      <DetailTabs
        current={tab}
        href={tabHref}
        // The form and its preview need the full height.
        diagnosis={
          !isEditing && (
            <ServiceDiagnosis key={tab} service={service} tasks={tasks} isCollapsed={tab !== 'tasks'} />
          )
        }
        summary={
          !isEditing && (
            <>
              {/* Files keeps the notices, because they warn about a volume with the wrong data. */}
              {tab !== 'files' && <ServiceFacts service={service} connectionId={connectionId} />}
              <HealthProblemNotice kind="dataLeft" id={service.id} />
              <HealthProblemNotice kind="dataNotInVolume" id={service.id} />
              {service.reason === null && <HealthProblemNotice kind="outOfMemory" id={service.id} />}
              <HealthProblemNotice kind="memoryNearLimit" id={service.id} />
              <HealthProblemNotice kind="throttled" id={service.id} />
              <HealthProblemNotice kind="siteDown" id={service.id} />
              <HealthProblemNotice kind="siteCertificate" id={service.id} />
              {service.ports.some(({ mode }) => mode === 'ingress') && (
                <HealthProblemNotice kind="meshMissing" id={null} />
              )}
            </>
          )
        }
        tabs={[
          {
            id: 'tasks',
            label: 'Tasks',
            count: visibleTaskCount,
            command: shellLine(['docker', 'service', 'ps', service.name, '--no-trunc']),
            tools: <StoppedTasksToggle checked={showStopped} onChange={setShowStopped} />,
            content: (
              <>
                <LoadError error={error} errorTitle={`Could not load the tasks for ${service.name}.`} />
                <TaskTable
                  label={`Tasks of ${service.name}`}
                  tasks={tasks}
                  showStopped={showStopped}
                  of="service"
                  diagnosis={service.reason}
                />
              </>
            ),
          },
          {
            id: 'logs',
            label: 'Logs',
            needsHeight: true,
            tools: <LogScope tasks={tasks} />,
            content: <ServiceLogs service={service} />,
          },
          {
            id: 'metrics',
            label: 'Metrics',
            tools: <MetricsControls kind="service" />,
            content: (
              <MetricsPane subject={{ kind: 'service', id: service.id }} name={service.name} tasks={tasks} />
            ),
          },
          {
            id: 'files',
            label: 'Files',
            content: (
              <Suspense fallback={<LoadingRows label="Loading mounts" />}>
                <ServiceFiles service={service} tasks={tasks ?? (error === null ? null : [])} />
              </Suspense>
            ),
          },
          {
            id: 'settings',
            label: 'Settings',
            tools: <JsonSwitch />,
            ...(isEditing
              ? {
                  content: (
                    <Suspense fallback={<LoadingRows label="Loading settings" rows={8} />}>
                      <ServiceEditor service={service} />
                    </Suspense>
                  ),
                }
              : {
                  command: shellLine([
                    'docker',
                    'service',
                    'inspect',
                    ...(isJson ? [] : ['--pretty']),
                    service.name,
                  ]),
                  content: <Settings connectionId={connectionId} service={service} />,
                }),
          },
          {
            id: 'history',
            label: 'History',
            content: (
              <ActivityList
                connectionId={connectionId}
                service={service}
                empty={<EmptyState title="No changes recorded">Updates and failures appear here.</EmptyState>}
              />
            ),
          },
          {
            id: 'database',
            label: 'Database',
            hidden: readDatabaseRecord(service.labels) === null,
            content: <DatabaseOfService service={service} />,
          },
        ]}
      />
    </DetailPage>
  )
}

/** Shows a service's logs, or one task's logs if the URL has a `task` parameter. */
function ServiceLogs({ service }: { readonly service: Service }) {
  const [params] = useSearchParams()
  const taskId = params.get('task')
  const target = useMemo(
    () =>
      taskId === null
        ? ({ kind: 'service', id: service.id } as const)
        : ({ kind: 'task', id: taskId } as const),
    [taskId, service.id],
  )
  return <LogsPane key={taskId ?? 'all'} target={target} />
}

function LogScope({ tasks }: { readonly tasks: readonly Task[] | null }) {
  const [params, setParams] = useSearchParams()
  const taskId = params.get('task')
  if (taskId === null) return null
  return (
    <div className={classes.scope}>
      <span>Showing only {tasks?.find((task) => task.id === taskId)?.name ?? shortId(taskId)}</span>
      <Button size="xs" variant="default" onClick={() => setParams({})}>
        All tasks
      </Button>
    </div>
  )
}

interface ServiceSpecProps {
  readonly connectionId: string
  readonly service: Service
}

/** The raw output of `docker service inspect`. */
function ServiceSpec({ connectionId, service }: ServiceSpecProps) {
  const query = useQuery(serviceInspectQuery(useClient(), connectionId, service.id))
  return (
    <RawJsonView
      label={`Spec of ${service.name}`}
      value={query.data}
      error={query.error === null ? null : errorData(query.error)}
      onRetry={() => void query.refetch()}
    />
  )
}
