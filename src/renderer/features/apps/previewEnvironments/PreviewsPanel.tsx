// Lists an app's running, building and pending preview environments.
import { ActionIcon, Button, Menu } from '@mantine/core'
import { IconDots } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import { isAutomatic, originOf, readPreviewSettings, previewsOf } from '#shared/apps/appPreviews.ts'
import { appsOf } from '#shared/apps/appStateLabels.ts'
import type { App } from '#shared/model/apps/app.ts'
import type { PreviewMark, PreviewSettings } from '#shared/model/apps/appPreview.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster, useConnectionId, useOperations } from '#api/clusterHooks.ts'
import { keys } from '#api/queries.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { formatList } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { serviceStatus, type LabeledStatus } from '#ui/status/status.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useActionDialog } from '../../actions/useActionDialog.tsx'
import { useDisabledReason } from '../../actions/useDisabledReason.ts'
import shared from '../Apps.module.css'
import { currentVersion } from '../appDisplay.ts'
import { SiteLink } from '../../siteChecks/SiteLink.tsx'
import { useAppBuilds, useRunningOperation } from '../useApps.ts'
import { openNewPreview } from './NewPreviewDialog.tsx'
import { PreviewDetailsPanel, toRebuildAction } from './PreviewDetailsPanel.tsx'
import classes from './Previews.module.css'
import { openPreviewSettings } from './PreviewSettingsDialog.tsx'

interface PreviewsPanelProps {
  readonly app: App
  readonly service: Service
}

/** Lists the app's preview environments. If the app is itself a preview, shows that preview's details. */
export const PreviewsPanel = ({ app, service }: PreviewsPanelProps) =>
  app.preview === undefined ? (
    <Previews app={app} service={service} />
  ) : (
    <PreviewDetailsPanel name={app.name} mark={app.preview} />
  )

const missingStateLabels = {
  waiting: { status: 'idle', word: 'Waiting' },
  failed: { status: 'bad', word: 'Failed' },
  removed: { status: 'idle', word: 'Removed' },
} as const

function Previews({ app, service }: PreviewsPanelProps) {
  const { connection, services, nodes, networks } = useCluster()
  const connectionId = connection.id
  const client = useClient()
  const blocked = useDisabledReason()
  const previewServices = previewsOf(app.name, services)
  const previews = appsOf(previewServices, nodes)
  const { data: report } = useQuery({
    queryKey: [...keys.apps(connectionId), 'previews', app.name],
    queryFn: ({ signal }) => client.previews.report({ connectionId, app: app.name }, { signal }),
    refetchInterval: 5_000,
  })
  const builds = useAppBuilds()
  const wasBuilt = (name: string): boolean => builds.some((each) => each.app === name)
  // A preview environment has no service until its first deploy succeeds, so it can only be found through its
  // operations. This map holds the latest operation for each target name.
  const latestOperations = new Map(
    useOperations()
      .filter(
        ({ connectionId: operationConnectionId, target }) =>
          operationConnectionId === connectionId && !previewServices.some(({ name }) => name === target.name),
      )
      .toSorted((a, b) => a.startedAt.localeCompare(b.startedAt))
      .map((operation) => [operation.target.name, operation]),
  )
  const firstDeploys = [...latestOperations].flatMap(([name, { action, state, detail }]) =>
    action.kind === 'app.deploy' &&
    action.preview?.of === app.name &&
    (state === 'running' || (state === 'failed' && wasBuilt(name)))
      ? [
          {
            name,
            origin: originOf(action.preview),
            why: detail,
            isLinked: true,
            ...(state === 'running'
              ? ({ status: 'busy', word: 'Building' } as const)
              : missingStateLabels.failed),
          },
        ]
      : [],
  )
  const missingPreviews = (report?.missing ?? [])
    .filter(({ name }) => ![...previewServices, ...firstDeploys].some((each) => each.name === name))
    .map(({ name, branch, pullRequest, state, why }) => ({
      name,
      origin: pullRequest === null ? branch : `#${pullRequest}`,
      why,
      isLinked: wasBuilt(name),
      ...missingStateLabels[state],
    }))
  const pendingPreviews = [...firstDeploys, ...missingPreviews]
  const settings = readPreviewSettings(service.labels)
  return (
    <Panel
      title="Previews"
      count={previews.length === 0 ? undefined : previews.length}
      flush
      action={
        <div className={shared.buttons}>
          <DisabledReason reason={blocked}>
            <Button
              size="xs"
              variant="default"
              aria-label="Preview settings"
              onClick={() => openPreviewSettings({ connectionId, app, service, services, networks })}
            >
              Settings…
            </Button>
          </DisabledReason>
          <DisabledReason reason={blocked}>
            <Button size="xs" variant="default" onClick={() => openNewPreview({ connectionId, app })}>
              Preview a branch…
            </Button>
          </DisabledReason>
        </div>
      }
    >
      {previews.length + pendingPreviews.length > 0 && (
        <ul className={classes.list} aria-label="Previews">
          {previews.map((preview) => {
            const previewService = previewServices.find(({ id }) => id === preview.serviceId)
            return (
              preview.preview &&
              previewService && (
                <PreviewRow
                  key={preview.name}
                  app={preview}
                  mark={preview.preview}
                  state={serviceStatus(previewService)}
                />
              )
            )
          })}
          {pendingPreviews.slice(0, MAX_PENDING_ROWS).map(({ name, origin, status, word, why, isLinked }) => (
            <li key={name} className={shared.version}>
              <StatusLabel status={status}>{word}</StatusLabel>
              <span title={origin}>
                {isLinked ? <Link to={address.app(connectionId, name)}>{origin}</Link> : origin}
              </span>
              <span className={`${shared.faint} ${classes.why}`} title={why}>
                {why}
              </span>
            </li>
          ))}
        </ul>
      )}
      {report?.problems.map((problem) => (
        <p key={problem} className={classes.note} data-status="warn">
          {problem} Existing previews are kept.
        </p>
      ))}
      <p className={classes.note}>
        {pendingPreviews.length > MAX_PENDING_ROWS &&
          `Other branches without a preview: ${pendingPreviews.length - MAX_PENDING_ROWS}. `}
        {describeSettings(settings)}
      </p>
    </Panel>
  )
}

const MAX_PENDING_ROWS = 6

function describeSettings(settings: PreviewSettings): string {
  const { branches, pullRequests, most: maxPreviews } = settings
  if (!isAutomatic(settings))
    return 'A preview runs a branch or pull request as a separate app until the branch is deleted.'
  const triggers = [...branches, ...(pullRequests ? ['open pull requests'] : [])]
  return `Previews are created automatically for ${formatList(triggers, 8)} (up to ${maxPreviews} at a time).`
}

interface PreviewRowProps {
  readonly app: App
  readonly mark: PreviewMark
  /** The status of the preview's service. */
  readonly state: LabeledStatus
}

function PreviewRow({ app, mark, state }: PreviewRowProps) {
  const connectionId = useConnectionId()
  const blocked = useDisabledReason()
  const act = useActionDialog()
  const isDeploying = useRunningOperation(app.name, 'app.deploy') !== undefined
  const version = currentVersion(app)
  const build = useAppBuilds().find((each) => each.app === app.name)
  const isBehind = state.status === 'ok' && build?.state === 'failed' && build.commit !== version?.commit
  const { status, word } = isBehind ? ({ status: 'warn', word: 'Deploy failed' } as const) : state
  const origin = originOf(mark)
  const title = mark.pullRequest?.title ?? ''
  return (
    <li className={shared.version}>
      <StatusLabel status={isDeploying ? 'busy' : status}>{isDeploying ? 'Deploying' : word}</StatusLabel>
      <span title={`${origin} ${title}`}>
        <Link to={address.app(connectionId, app.name)}>{origin}</Link> {title}
        {mark.isFork && <span className={shared.faint}> fork</span>}
      </span>
      <span title={app.url ?? ''}>{app.url !== null && <SiteLink url={app.url} />}</span>
      <span className={shared.mono} title={version?.subject}>
        {version?.commit.slice(0, 7)}
      </span>
      <span className={shared.faint}>{version && <RelativeTime at={version.at} />}</span>
      <span className={shared.act}>
        <Menu position="bottom-end">
          <Menu.Target>
            <ActionIcon aria-label={`Actions for the preview of ${origin}`}>
              <IconDots size={16} stroke={1.6} aria-hidden />
            </ActionIcon>
          </Menu.Target>
          <Menu.Dropdown>
            {blocked !== null && <Menu.Label>{blocked}</Menu.Label>}
            <Menu.Item component={Link} to={address.service(connectionId, app.name, 'logs')}>
              Logs
            </Menu.Item>
            <Menu.Item disabled={blocked !== null} onClick={() => act(toRebuildAction(mark))}>
              Rebuild…
            </Menu.Item>
            <Menu.Item
              color="red"
              disabled={blocked !== null}
              onClick={() => act({ kind: 'app.remove', app: app.name })}
            >
              Remove…
            </Menu.Item>
          </Menu.Dropdown>
        </Menu>
      </span>
    </li>
  )
}
