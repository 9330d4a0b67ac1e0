// Lists an app's versions. Restoring a version takes seconds if its image still exists. Otherwise, the
// image must be rebuilt.
import { ActionIcon, Button, Menu } from '@mantine/core'
import { IconDots } from '@tabler/icons-react'
import type { App, AppVersion } from '#shared/model/apps/app.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { isInSwarmRegistry } from '#shared/apps/swarmRegistry.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import type { LabeledStatus } from '#ui/status/status.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { ActionButton } from '../actions/ActionButton.tsx'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { useSites } from '../siteChecks/useSites.ts'
import classes from './Apps.module.css'
import { currentVersion, listLiveVersions } from './appDisplay.ts'
import { useAppBuilds, useDeployCommit } from './useApps.ts'

/**
 * The list shows at most this many versions that no longer have an image. Older versions appear only in the
 * build history.
 */
const MAX_PRUNED_ROWS = 3

interface VersionsPanelProps {
  readonly app: App
  readonly service: Service
  /** The status of the app's service. */
  readonly state: LabeledStatus
  /** Whether Traefik routes to the app. Canary deployments require Traefik. */
  readonly isRouted: boolean
}

export function VersionsPanel({ app, service, state, isRouted }: VersionsPanelProps) {
  const current = currentVersion(app)
  const conflictReason = app.next === null ? null : 'Two versions are already running'
  const disabledReason = useDisabledReason() ?? conflictReason
  const act = useActionDialog()
  const isSiteDown = useSites([service]).some((site) => site.state === 'down')
  const liveState: LabeledStatus = isSiteDown
    ? { status: 'bad', word: 'Site down' }
    : { status: 'ok', word: 'Live' }
  const stateOf = (version: AppVersion): LabeledStatus => {
    const isLive = listLiveVersions(app).includes(version)
    if (version === current && !(isLive && ['ok', 'busy'].includes(state.status))) return state
    if (isLive) return liveState
    if (version.image !== app.next?.version.image) return { status: 'idle', word: 'Earlier' }
    return { status: 'busy', word: `New, ${app.next.percent}%` }
  }
  const build = useDeployCommit(app)
  const prunedBuilds = useAppBuilds().filter(
    ({ app: name, state, commit }, index, all) =>
      name === app.name &&
      state === 'deployed' &&
      !app.versions.some((version) => version.commit === commit) &&
      all.findIndex((each) => each.app === name && each.commit === commit) === index,
  )
  return (
    <Panel
      title="Versions"
      count={`${app.versions.length} stored ${isInSwarmRegistry(app.current) ? 'in the swarm’s registry' : app.registry === '' ? 'on the nodes' : `in ${app.registry}`}`}
      flush
    >
      <ul className={classes.versions} aria-label="Versions">
        {app.versions.map((version) => (
          <li key={version.image} className={classes.version}>
            <StatusLabel status={stateOf(version).status}>{stateOf(version).word}</StatusLabel>
            <span className={classes.mono}>{version.commit.slice(0, 7)}</span>
            <span title={version.subject}>{version.subject}</span>
            <span className={classes.faint}>
              <RelativeTime at={version.at} />
            </span>
            <span className={classes.faint}>{version.by}</span>
            <span className={classes.act}>
              {version !== current && version.image !== app.next?.version.image && (
                <>
                  <ActionButton
                    size="xs"
                    action={{ kind: 'app.switch', app: app.name, image: version.image }}
                    disabledReason={conflictReason}
                  >
                    Switch back…
                  </ActionButton>
                  <Menu position="bottom-end">
                    <Menu.Target>
                      <ActionIcon aria-label={`More actions for ${version.commit.slice(0, 7)}`}>
                        <IconDots size={16} stroke={1.6} aria-hidden />
                      </ActionIcon>
                    </Menu.Target>
                    <Menu.Dropdown>
                      {disabledReason !== null && <Menu.Label>{disabledReason}</Menu.Label>}
                      {isRouted && (
                        <Menu.Item
                          disabled={disabledReason !== null}
                          onClick={() => act({ kind: 'app.beside', app: app.name, image: version.image })}
                        >
                          Start as canary…
                        </Menu.Item>
                      )}
                      <Menu.Item
                        disabled={disabledReason !== null}
                        onClick={() => build.mutate(version.commit)}
                      >
                        Build again…
                      </Menu.Item>
                    </Menu.Dropdown>
                  </Menu>
                </>
              )}
            </span>
          </li>
        ))}
        {prunedBuilds.slice(0, MAX_PRUNED_ROWS).map(({ id, commit, subject, at, by }) => (
          <li key={id} className={classes.version}>
            <StatusLabel status="idle">No image</StatusLabel>
            <span className={classes.mono}>{commit.slice(0, 7)}</span>
            <span title={subject}>{subject}</span>
            <span className={classes.faint}>
              <RelativeTime at={at} />
            </span>
            <span className={classes.faint}>{by}</span>
            <span className={classes.act}>
              <DisabledReason reason={disabledReason}>
                <Button
                  size="xs"
                  variant="default"
                  loading={build.isPending && build.variables === commit}
                  onClick={() => build.mutate(commit)}
                >
                  Build again…
                </Button>
              </DisabledReason>
            </span>
          </li>
        ))}
      </ul>
      {build.error !== null && <ErrorNotice error={errorData(build.error)} />}
    </Panel>
  )
}
