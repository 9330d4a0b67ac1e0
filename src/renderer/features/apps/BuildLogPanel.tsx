// Shows the running build's log. If no build is running, shows the log of the selected past build.
import { Button, Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useEffect, useRef, useState } from 'react'
import type { App, AppBuild, BuildLine } from '#shared/model/apps/app.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { appBuildLogQuery } from '#api/queries.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatClock, formatList, formatSeconds } from '#ui/format.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { WhenLoaded } from '#ui/page/WhenLoaded.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { operationStatus } from '../operations/operationStatus.ts'
import classes from './Apps.module.css'
import { BuildSettings } from './BuildSettings.tsx'
import { buildStateLabels, currentVersion } from './appDisplay.ts'
import { useAppBuildsQuery, useDeployCommit, useLatestOperation } from './useApps.ts'
import { useStopOperation } from '../operations/useStopOperation.ts'

const buildLabel = ({ commit, state, at }: AppBuild): string =>
  `${commit.slice(0, 7)} · ${buildStateLabels[state].word.toLowerCase()} · ${formatClock(at)}`

export interface BuildPanelProps {
  readonly name: string
  /** Null before the first deploy. */
  readonly app: App | null
  /** Whether all of the app's tasks are running. */
  readonly isHealthy?: boolean
}

export function BuildLogPanel({ name, app, isHealthy = false }: BuildPanelProps) {
  const latestDeploy = useLatestOperation(name, 'app.deploy')
  const buildsQuery = useAppBuildsQuery()
  const builds = (buildsQuery.data ?? []).filter((each) => each.app === name)
  // Keep showing the log of a finished deploy until its build appears in the build history.
  const isListed = builds.some(({ at }) => at >= (latestDeploy?.startedAt ?? ''))
  const activeDeploy = latestDeploy?.state === 'running' || !isListed ? latestDeploy : undefined
  const [selectedBuildId, setSelectedBuildId] = useState<number | null>(null)
  const build = builds.find(({ id }) => id === selectedBuildId) ?? builds[0]
  const client = useClient()
  const connectionId = useConnectionId()
  const log = useQuery({
    ...appBuildLogQuery(client, connectionId, build?.id ?? 0),
    enabled: activeDeploy === undefined && build !== undefined,
  })
  if (activeDeploy !== undefined) {
    const state = operationStatus(activeDeploy)
    const startedAt = Date.parse(activeDeploy.startedAt)
    const lines = activeDeploy.log.map(({ at, text }) => ({
      at: Math.max(0, Date.parse(at) - startedAt) / 1000,
      text,
    }))
    return (
      <Panel
        title="Build"
        action={
          <>
            <div className={classes.progress} title={activeDeploy.detail}>
              <StatusLabel status={state.status}>
                {activeDeploy.state === 'running' ? activeDeploy.detail : state.word}
              </StatusLabel>
            </div>
            {activeDeploy.state === 'running' && (
              <StopButton key={activeDeploy.id} operationId={activeDeploy.id} />
            )}
          </>
        }
        flush
      >
        <LogText lines={lines} fromEnd />
      </Panel>
    )
  }
  if (build === undefined)
    return (
      <Panel title="Build" action={app !== null && <BuildSettings app={app} />}>
        <WhenLoaded query={buildsQuery} subject="builds">
          <p className={classes.faint}>
            No builds yet. Builds from other Swarmdeck installations are not shown here.
          </p>
        </WhenLoaded>
      </Panel>
    )
  const { status, word } = buildStateLabels[build.state]
  // Hide the error of a failed deploy if the same commit is now running and healthy. This can happen after the
  // user fixes the app's settings.
  const hasRecovered = isHealthy && app !== null && currentVersion(app)?.commit === build.commit
  return (
    <Panel
      title={`Build of ${build.commit.slice(0, 7)}`}
      count={[build.node === '' ? '' : `on ${build.node}`, build.subject].filter(Boolean).join(' · ')}
      action={
        <>
          <StatusLabel status={status}>
            {word} in {formatSeconds(build.seconds)}
          </StatusLabel>
          {builds.length > 1 && (
            <Select
              aria-label="Build"
              size="xs"
              w={220}
              data={builds.map((each) => ({ value: String(each.id), label: buildLabel(each) }))}
              value={String(build.id)}
              onChange={(id) => setSelectedBuildId(id === null ? null : Number(id))}
              allowDeselect={false}
            />
          )}
          {log.data !== undefined && (
            <CopyButton text={log.data.map(({ text }) => text).join('\n')} label="Copy log" />
          )}
          {app !== null && <BuildSettings app={app} />}
        </>
      }
      flush
    >
      {app !== null && build.state === 'failed' && !hasRecovered && (
        <p className={classes.failure}>
          <StatusGlyph status="bad" size={14} />
          {build.detail}
        </p>
      )}
      {app !== null && build === builds[0] && <RebuildNotice app={app} />}
      {app !== null && build === builds[0] && <PortMismatchNotice app={app} build={build} />}
      {log.error !== null && <ErrorNotice error={errorData(log.error)} />}
      {log.isPending && <LoadingRows label="Reading the log" rows={6} />}
      {log.data !== undefined && (
        <LogText key={build.id} lines={log.data} fromEnd={build.state === 'failed'} />
      )}
    </Panel>
  )
}

function StopButton({ operationId }: { readonly operationId: string }) {
  const { isStopping, stop } = useStopOperation(operationId)
  return (
    <Button size="xs" variant="default" loading={isStopping} onClick={stop}>
      Stop
    </Button>
  )
}

/** Offers to build the app again if any environment variable that the build used has changed. */
function RebuildNotice({ app }: { readonly app: App }) {
  const { unbuilt = [] } = app
  const deploy = useDeployCommit(app)
  const blocked = useDisabledReason()
  const commit = currentVersion(app)?.commit
  if (unbuilt.length === 0 || commit === undefined) return null
  return (
    <div className={classes.notice}>
      <StatusLabel status="warn">
        {formatList(unbuilt)} changed since this build. Build again to apply the{' '}
        {unbuilt.length === 1 ? 'change' : 'changes'}.
      </StatusLabel>
      <DisabledReason reason={blocked}>
        <Button size="xs" variant="default" loading={deploy.isPending} onClick={() => deploy.mutate(commit)}>
          Build again…
        </Button>
      </DisabledReason>
    </div>
  )
}

/** Warns if the app listens on a different port than the configured one, and offers to correct the setting. */
function PortMismatchNotice({ app, build }: { readonly app: App; readonly build: AppBuild }) {
  const port = build.listensOn
  const deploy = useDeployCommit(port === null ? app : { ...app, port })
  const blocked = useDisabledReason()
  if (port === null || port === app.port) return null
  // If this build is live, just change the port setting. If it was rolled back, that change would break the
  // live version, which uses the old port. Offer to redeploy this build with the new port instead.
  const isLive = currentVersion(app)?.commit === build.commit
  return (
    <div className={classes.notice}>
      <StatusLabel status="warn">
        The app listens on port {port}, but requests go to port {app.port}.
      </StatusLabel>
      {isLive ? (
        <ActionButton size="xs" action={{ kind: 'app.settings', app: app.name, port }}>
          Use port {port}…
        </ActionButton>
      ) : (
        <DisabledReason reason={blocked}>
          <Button
            size="xs"
            variant="default"
            loading={deploy.isPending}
            onClick={() => deploy.mutate(build.commit)}
          >
            Deploy with port {port}…
          </Button>
        </DisabledReason>
      )}
    </div>
  )
}

/** Matches `#4 [1/2] FROM node` and `[build 1/6] FROM node`. */
const BUILD_STEP_PATTERN = /^(?:#\d+ )?\[(?:\S+ )?\d+\/\d+\]/

interface LogTextProps {
  readonly lines: readonly BuildLine[]
  /** Keeps the log scrolled to the bottom. */
  readonly fromEnd?: boolean
}

export function LogText({ lines, fromEnd: scrollToEnd = false }: LogTextProps) {
  const containerRef = useRef<HTMLDivElement>(null)
  // An operation's log has a maximum length, so new lines may not change the count.
  const end = lines.length + (lines.at(-1)?.at ?? 0)
  useEffect(() => {
    if (scrollToEnd && end > 0 && containerRef.current !== null)
      containerRef.current.scrollTop = containerRef.current.scrollHeight
  }, [scrollToEnd, end])
  return (
    <div ref={containerRef} className={classes.log} tabIndex={0} role="log" aria-label="Build log">
      {lines.map(({ at, text }, index) => (
        <div key={index} data-step={BUILD_STEP_PATTERN.test(text) || undefined}>
          <span>{at.toFixed(1)}</span>
          <span>{text}</span>
        </div>
      ))}
    </div>
  )
}
