// Lists an app's running, building and pending previews.
import { ActionIcon, Button, Menu } from '@mantine/core'
import { IconDots } from '@tabler/icons-react'
import { useQuery } from '@tanstack/react-query'
import { Link } from 'react-router'
import { isAutomatic, originOf, previewSettingsIn, previewsOf } from '../../../../shared/apps/appPreviews.ts'
import { appsOf } from '../../../../shared/apps/appRecord.ts'
import type { App } from '../../../../shared/model/app.ts'
import type { PreviewMark, PreviewSettings } from '../../../../shared/model/appPreview.ts'
import type { Service } from '../../../../shared/model/service.ts'
import { address } from '../../../api/addresses.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { useCluster, useConnectionId, useOperations } from '../../../api/cluster.ts'
import { keys } from '../../../api/queries.ts'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { formatList } from '../../../ui/format.ts'
import { Panel } from '../../../ui/Panel.tsx'
import { RelativeTime } from '../../../ui/RelativeTime.tsx'
import { serviceStatus, type StatusAndWord } from '../../../ui/status.ts'
import { StatusWord } from '../../../ui/StatusWord.tsx'
import { useAct } from '../../actions/useAct.tsx'
import { useBlocked } from '../../actions/useBlocked.ts'
import shared from '../Apps.module.css'
import { currentVersion } from '../appWords.ts'
import { SiteLink } from '../SiteLink.tsx'
import { useAppBuilds, useRunning } from '../useApps.ts'
import { openNewPreview } from './NewPreviewDialog.tsx'
import { PreviewOfPanel, rebuildOf } from './PreviewOfPanel.tsx'
import classes from './Previews.module.css'
import { openPreviewSettings } from './PreviewSettingsDialog.tsx'

interface PreviewsPanelProps {
  readonly app: App
  readonly service: Service
}

/** If the app is itself a preview, shows its details instead. */
export const PreviewsPanel = ({ app, service }: PreviewsPanelProps) =>
  app.preview === undefined ? (
    <Previews app={app} service={service} />
  ) : (
    <PreviewOfPanel name={app.name} mark={app.preview} />
  )

const missingWords = {
  waiting: { status: 'idle', word: 'Waiting' },
  failed: { status: 'bad', word: 'Failed' },
  removed: { status: 'idle', word: 'Removed' },
} as const

function Previews({ app, service }: PreviewsPanelProps) {
  const { connection, services, nodes, networks } = useCluster()
  const connectionId = connection.id
  const client = useClient()
  const blocked = useBlocked()
  const own = previewsOf(app.name, services)
  const previews = appsOf(own, nodes)
  const { data: report } = useQuery({
    queryKey: [...keys.apps(connectionId), 'previews', app.name],
    queryFn: ({ signal }) => client.previews.report({ connectionId, app: app.name }, { signal }),
    refetchInterval: 5_000,
  })
  const builds = useAppBuilds()
  const wasBuilt = (name: string): boolean => builds.some((each) => each.app === name)
  // The latest operation for each name that has no preview service yet.
  const coming = new Map(
    useOperations()
      .filter(
        ({ connectionId: on, target }) =>
          on === connectionId && !own.some(({ name }) => name === target.name),
      )
      .toSorted((a, b) => a.startedAt.localeCompare(b.startedAt))
      .map((operation) => [operation.target.name, operation]),
  )
  const firsts = [...coming].flatMap(([name, { action, state, detail }]) =>
    action.kind === 'app.deploy' &&
    action.preview?.of === app.name &&
    (state === 'running' || (state === 'failed' && wasBuilt(name)))
      ? [
          {
            name,
            origin: originOf(action.preview),
            why: detail,
            isLinked: true,
            ...(state === 'running' ? ({ status: 'busy', word: 'Building' } as const) : missingWords.failed),
          },
        ]
      : [],
  )
  const missing = (report?.missing ?? [])
    .filter(({ name }) => ![...own, ...firsts].some((each) => each.name === name))
    .map(({ name, branch, pullRequest, state, why }) => ({
      name,
      origin: pullRequest === null ? branch : `#${pullRequest}`,
      why,
      isLinked: wasBuilt(name),
      ...missingWords[state],
    }))
  const others = [...firsts, ...missing]
  const settings = previewSettingsIn(service.labels)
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
      {previews.length + others.length > 0 && (
        <ul className={classes.list} aria-label="Previews">
          {previews.map((preview) => {
            const its = own.find(({ id }) => id === preview.serviceId)
            return (
              preview.preview &&
              its && (
                <PreviewRow
                  key={preview.name}
                  app={preview}
                  mark={preview.preview}
                  state={serviceStatus(its)}
                />
              )
            )
          })}
          {others.slice(0, mostOthers).map(({ name, origin, status, word, why, isLinked }) => (
            <li key={name} className={shared.version}>
              <StatusWord status={status}>{word}</StatusWord>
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
        {others.length > mostOthers && `${others.length - mostOthers} more branches have no preview. `}
        {inWords(settings)}
      </p>
    </Panel>
  )
}

const mostOthers = 6

function inWords(settings: PreviewSettings): string {
  const { branches, pullRequests, most } = settings
  if (!isAutomatic(settings))
    return 'A preview runs a branch or pull request as a separate app until the branch is deleted.'
  const made = [...branches, ...(pullRequests ? ['open pull requests'] : [])]
  return `Created automatically for ${formatList(made, 8)}, up to ${most}.`
}

interface PreviewRowProps {
  readonly app: App
  readonly mark: PreviewMark
  /** The status of the preview's service. */
  readonly state: StatusAndWord
}

function PreviewRow({ app, mark, state }: PreviewRowProps) {
  const connectionId = useConnectionId()
  const blocked = useBlocked()
  const act = useAct()
  const isDeploying = useRunning(app.name, 'app.deploy') !== undefined
  const version = currentVersion(app)
  const origin = originOf(mark)
  const title = mark.pullRequest?.title ?? ''
  return (
    <li className={shared.version}>
      <StatusWord status={isDeploying ? 'busy' : state.status}>
        {isDeploying ? 'Deploying' : state.word}
      </StatusWord>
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
            <ActionIcon aria-label={`Actions on the preview of ${origin}`}>
              <IconDots size={16} stroke={1.6} aria-hidden />
            </ActionIcon>
          </Menu.Target>
          <Menu.Dropdown>
            {blocked !== null && <Menu.Label>{blocked}</Menu.Label>}
            <Menu.Item component={Link} to={address.service(connectionId, app.name, 'logs')}>
              Logs
            </Menu.Item>
            <Menu.Item disabled={blocked !== null} onClick={() => act(rebuildOf(mark))}>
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
