// Lists recent builds of all apps, with running builds first.
import { Button } from '@mantine/core'
import { useState } from 'react'
import { Link } from 'react-router'
import type { App, AppBuild } from '#shared/model/apps/app.ts'
import type { Operation } from '#shared/state/operation.ts'
import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { formatSeconds } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { WhenLoaded } from '#ui/page/WhenLoaded.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useNow } from '#ui/useNow.ts'
import { buildStatus } from './appDisplay.ts'
import { useAppBuildsQuery } from './useApps.ts'

export interface BuildsPanelProps {
  readonly apps: readonly App[]
  readonly builds: readonly AppBuild[]
  /** Deploys in progress. */
  readonly running: readonly Operation[]
}

const BUILDING = { status: 'busy', word: 'Building' } as const
const INITIAL_ROWS = 15
const MONTH_MS = 30 * 24 * 60 * 60_000

export function RecentBuildsPanel({ apps, builds, running }: BuildsPanelProps) {
  const connectionId = useConnectionId()
  const buildsQuery = useAppBuildsQuery()
  const [showAll, setShowAll] = useState(false)
  const isEmpty = builds.length === 0 && running.length === 0
  const now = useNow()
  const recentBuildCount = builds.filter(({ at }) => now - Date.parse(at) < MONTH_MS).length
  const rows = [
    // A running build has no duration yet, so its progress text fills the By and Duration columns.
    ...running.flatMap(({ id, action, startedAt, detail }) =>
      action.kind === 'app.deploy'
        ? { ...action, ...BUILDING, id, at: startedAt, by: detail, seconds: null }
        : [],
    ),
    ...(showAll ? builds : builds.slice(0, INITIAL_ROWS)).map((build) => ({
      ...build,
      ...buildStatus(
        build,
        apps.find(({ name }) => name === build.app),
      ),
      subject: build.state === 'deployed' ? build.subject : build.detail,
    })),
  ]
  return (
    <Panel title="Builds" count={isEmpty ? undefined : `${recentBuildCount} in the last 30 days`} flush>
      <WhenLoaded query={buildsQuery} subject="builds">
        <SimpleTable
          rows={rows}
          rowId={({ id }) => id}
          overflow="ellipsis"
          muted
          empty="No builds yet. Builds from other Swarmdeck installations are not listed here."
          columns={[
            {
              label: 'Result',
              width: 116,
              render: ({ status, word }) => <StatusLabel status={status}>{word}</StatusLabel>,
            },
            { label: 'When', width: 74, render: ({ at }) => <RelativeTime at={at} /> },
            {
              label: 'App',
              width: Math.min(180, 32 + 8 * Math.max(3, ...rows.map(({ app }) => app.length))),
              cellProps: ({ app }) => ({ title: app }),
              render: ({ app }) => (
                <Link to={address.app(connectionId, app)} className="quiet">
                  {app}
                </Link>
              ),
            },
            { label: 'Version', width: 86, mono: true, render: ({ commit }) => commit.slice(0, 7) },
            {
              label: 'Commit',
              cellProps: ({ subject }) => ({ title: subject }),
              render: ({ subject }) => subject,
            },
            {
              label: 'By',
              width: 74,
              cellProps: ({ by, seconds }) => ({ title: by, colSpan: seconds === null ? 2 : 1 }),
              render: ({ by }) => by,
            },
            {
              label: 'Duration',
              width: 104,
              align: 'right',
              cellProps: ({ seconds }) => ({ hidden: seconds === null }),
              render: ({ seconds }) => seconds !== null && formatSeconds(seconds),
            },
          ]}
        />
      </WhenLoaded>
      {!showAll && builds.length > INITIAL_ROWS && (
        <Button variant="subtle" size="xs" fullWidth onClick={() => setShowAll(true)}>
          Show all {builds.length} builds
        </Button>
      )}
    </Panel>
  )
}
