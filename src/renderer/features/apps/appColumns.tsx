// Columns for the apps table. Each cell has two lines.
import { readAppAddress } from '#shared/apps/appAddress.ts'
import { originOf } from '#shared/apps/appPreviews.ts'
import type { App } from '#shared/model/apps/app.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import type { ThrottledMetrics } from '#api/useMetrics.ts'
import { Dash } from '#ui/Dash.tsx'
import { Logo } from '#ui/logo/Logo.tsx'
import { ObjectName } from '#ui/ObjectName.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { serviceStatus, type LabeledStatus } from '#ui/status/status.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { Column } from '#ui/table/column.ts'
import { RowLink } from '#ui/table/RowLink.tsx'
import { servicesLoadColumns } from '../metrics/metricColumns.tsx'
import { ServiceReplicas } from '../services/ServiceReplicas.tsx'
import classes from './AppsPage.module.css'
import { formatSource, listLiveVersions, type CommitStatus } from './appDisplay.ts'
import { CertificateLine } from './CertificateLine.tsx'
import { SiteLink } from '../siteChecks/SiteLink.tsx'

export interface AppRow {
  readonly app: App
  readonly service: Service
  readonly isDeploying: boolean
  readonly commitStatus: CommitStatus
}

export function appStatus({ app, service, isDeploying }: AppRow): LabeledStatus {
  const status = serviceStatus(service)
  if (status.status === 'bad' || status.status === 'warn') return status
  if (isDeploying) return { status: 'busy', word: 'Deploying' }
  return app.next === null ? status : { status: 'busy', word: 'Switching' }
}

const formatSubtitle = ({ preview, source }: App): string =>
  preview === undefined ? formatSource(source) : `preview of ${originOf(preview)}`

export function appColumns(connectionId: string, metrics: ThrottledMetrics): readonly Column<AppRow>[] {
  return [
    {
      id: 'status',
      label: 'Status',
      width: 110,
      hideable: false,
      sortBy: (row) => appStatus(row).word,
      text: (row) => appStatus(row).word,
      cell: (row) => {
        const { status, word } = appStatus(row)
        return <StatusLabel status={status}>{word}</StatusLabel>
      },
    },
    {
      id: 'name',
      label: 'App',
      width: 200,
      characters: ({ app }) => Math.max(app.name.length + (app.preview ? 6 : 3), formatSubtitle(app).length),
      hideable: false,
      sortBy: ({ app }) => app.name,
      text: ({ app }) => formatSubtitle(app),
      cell: ({ app, service }) => (
        <>
          <div className={app.preview && classes.preview}>
            <RowLink to={address.app(connectionId, app.name)} title={app.name}>
              <Logo image={app.type} />
              <ObjectName name={app.name} stack={service.stack} />
            </RowLink>
          </div>
          <div className={classes.place} title={formatSubtitle(app)}>
            {formatSubtitle(app)}
          </div>
        </>
      ),
    },
    {
      id: 'version',
      label: 'Live version',
      width: 170,
      characters: ({ app }) => listLiveVersions(app)[0]?.subject.length ?? 0,
      priority: 2,
      text: ({ app }) =>
        listLiveVersions(app)
          .map(({ commit, subject }) => `${commit} ${subject}`)
          .join(' '),
      cell: ({ app }) => {
        const live = listLiveVersions(app)
        const [version] = live
        if (version === undefined)
          return app.runningImages?.length ? <Dash label="an image that was set manually" /> : 'None'
        return (
          <>
            <div className={classes.mono}>{live.map(({ commit }) => commit.slice(0, 7)).join(', ')}</div>
            {app.next === null ? (
              <div className={classes.second} title={version.subject}>
                {version.subject}
              </div>
            ) : (
              <div className={classes.second} data-status="busy">
                {app.next.version.commit.slice(0, 7)} gets {app.next.percent}% of requests
              </div>
            )}
          </>
        )
      },
    },
    {
      id: 'address',
      label: 'Address',
      width: 162,
      text: ({ app }) => app.url ?? '',
      sortBy: ({ app }) => app.url,
      cell: ({ app, service }) => {
        const domain = readAppAddress(app.name, service.labels)?.domains[0]
        return app.url === null ? (
          <>
            <div>
              <Dash label="none" />
            </div>
            <div className={classes.second}>inside the cluster only</div>
          </>
        ) : (
          <>
            <div>
              <SiteLink url={app.url} />
            </div>
            <div className={classes.second}>
              {domain === undefined ? 'published port' : <CertificateLine app={app.name} domain={domain} />}
            </div>
          </>
        )
      },
    },
    {
      id: 'replicas',
      label: 'Replicas',
      width: 114,
      sortBy: ({ service }) => service.desired,
      cell: ({ service }) => <ServiceReplicas service={service} />,
    },
    ...servicesLoadColumns(({ service }: AppRow) => [service], metrics)
      .filter(({ id }) => id !== 'diskLoad')
      .map((column) => ({ ...column, width: 80, priority: 4 })),
    {
      id: 'commits',
      label: 'Auto-deploy',
      width: 130,
      priority: 1,
      text: ({ commitStatus }) => commitStatus.text,
      sortBy: ({ commitStatus }) => commitStatus.text,
      cell: ({ app, commitStatus: { status, text, detail } }) => (
        <>
          <div>{app.autoDeploy ? 'On' : 'Off'}</div>
          <div className={classes.second} data-status={status} title={detail || undefined}>
            {status === 'ok' ? 'up to date' : text}
          </div>
        </>
      ),
    },
    {
      id: 'deployed',
      label: 'Deployed',
      width: 78,
      align: 'right',
      priority: 3,
      sortBy: ({ app }) => -Date.parse(listLiveVersions(app)[0]?.at ?? ''),
      cell: ({ app }) => {
        const [version] = listLiveVersions(app)
        if (version === undefined) return <Dash label="unknown" />
        return (
          <>
            <div>
              <RelativeTime at={version.at} />
            </div>
            <div className={classes.second}>{version.by}</div>
          </>
        )
      },
    },
  ]
}
