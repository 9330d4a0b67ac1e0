// The app detail page, with Overview and Logs tabs.
import { Button } from '@mantine/core'
import { Fragment, useMemo } from 'react'
import { Link, useParams } from 'react-router'
import { appsOf } from '#shared/apps/appStateLabels.ts'
import { databasesOf } from '#shared/databases/databaseStateLabels.ts'
import type { App } from '#shared/model/apps/app.ts'
import { address } from '#api/pageUrls.ts'
import { useCluster } from '#api/clusterHooks.ts'
import { DetailPage } from '#ui/page/DetailPage.tsx'
import { EmptyState } from '#ui/page/EmptyState.tsx'
import { WhenLoaded } from '#ui/page/WhenLoaded.tsx'
import { serviceStatus } from '#ui/status/status.ts'
import { LogsPane } from '../logs/LogsPane.tsx'
import type { LogTarget } from '../logs/logSource.ts'
import { DatabasesPanel } from '../databases/DatabasesPanel.tsx'
import classes from './Apps.module.css'
import { AddressPanel } from './AddressPanel.tsx'
import { AppHeader } from './AppHeader.tsx'
import { AutoDeployPanel } from './AutoDeployPanel.tsx'
import { BuildLogPanel } from './BuildLogPanel.tsx'
import { EnvironmentPanel } from './EnvironmentPanel.tsx'
import { FirstDeploy } from './FirstDeploy.tsx'
import { PreviewsPanel } from './previewEnvironments/PreviewsPanel.tsx'
import { WebhookPanel } from './previewEnvironments/WebhookPanel.tsx'
import { ReplicasPanel } from './ReplicasPanel.tsx'
import { CanaryTrafficPanel } from './CanaryTrafficPanel.tsx'
import { useAppBuildsQuery, useLatestOperation } from './useApps.ts'
import { VersionsPanel } from './VersionsPanel.tsx'
import { HealthProblemNotice } from '../actions/HealthProblemNotice.tsx'

export function AppPage() {
  const { app: name = '', tab } = useParams()
  const { connection, services, nodes, tasksByService } = useCluster()
  const app = appsOf(services, nodes, (id) => tasksByService.get(id)).find((each) => each.name === name)
  const service = services.find(({ id }) => id === app?.serviceId)
  const buildsQuery = useAppBuildsQuery()
  const deploy = useLatestOperation(name, 'app.deploy')
  const removal = useLatestOperation(name, 'app.remove')
  if (app === undefined || service === undefined) {
    const build = buildsQuery.data?.find((each) => each.app === name)
    const wasDeployed = deploy?.state !== 'running' && build?.state === 'deployed'
    const isRemoved = wasDeployed || (removal?.startedAt ?? '') > (deploy?.startedAt ?? build?.at ?? '')
    if (!isRemoved && (deploy !== undefined || build !== undefined))
      return <FirstDeploy name={name} operation={deploy} build={build} />
    return (
      <WhenLoaded query={buildsQuery} subject="builds">
        <EmptyState
          isPage
          title={
            isRemoved
              ? `${name} ${removal?.state === 'running' ? 'is being' : 'was'} removed`
              : `There is no app named ${name}`
          }
          action={
            <Button component={Link} to={address.apps(connection.id)} variant="default">
              Show apps
            </Button>
          }
        >
          {isRemoved
            ? 'Its repository, secrets and networks were kept.'
            : 'The app may have been removed, or the URL may be incorrect.'}
          {databasesOf(name, services).map(({ service: database }) => (
            <Fragment key={database.id}>
              {' '}
              The database <Link to={address.service(connection.id, database.name)}>
                {database.name}
              </Link>{' '}
              still exists, with its data.
            </Fragment>
          ))}
        </EmptyState>
      </WhenLoaded>
    )
  }
  if (tab === 'logs')
    return (
      <DetailPage head={<AppHeader app={app} service={service} />}>
        <AppLogs app={app} />
      </DetailPage>
    )
  const state = serviceStatus(service)
  const isRouted = service.labels['traefik.enable'] === 'true'
  return (
    <DetailPage scrolls head={<AppHeader app={app} service={service} />}>
      <HealthProblemNotice kind="siteDown" id={service.id} />
      <div className={`${classes.columns} ${classes.overview}`}>
        <div className={classes.column}>
          <CanaryTrafficPanel app={app} />
          <VersionsPanel app={app} service={service} state={state} isRouted={isRouted} />
          <BuildLogPanel name={name} app={app} isHealthy={state.status === 'ok'} />
          <DatabasesPanel app={app.name} />
          <PreviewsPanel app={app} service={service} />
        </div>
        <div className={classes.column}>
          <AddressPanel app={app} service={service} />
          <ReplicasPanel service={service} />
          <EnvironmentPanel app={app} />
          <AutoDeployPanel app={app} isRouted={isRouted} />
          <WebhookPanel app={app} />
        </div>
      </div>
    </DetailPage>
  )
}

/** Shows the app's logs. During a canary deployment, the logs of both versions are merged. */
function AppLogs({ app: { serviceId, next } }: { readonly app: App }) {
  const nextId = next?.serviceId
  const target = useMemo<LogTarget>(
    () =>
      nextId === undefined
        ? { kind: 'service', id: serviceId }
        : { kind: 'services', ids: [serviceId, nextId] },
    [serviceId, nextId],
  )
  return (
    <div className={classes.output}>
      <LogsPane key={`${serviceId} ${nextId}`} target={target} />
    </div>
  )
}
