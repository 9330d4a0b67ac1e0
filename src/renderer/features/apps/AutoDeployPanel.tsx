// Shows an app's pending commits and its auto-deploy settings.
import { Button, Switch } from '@mantine/core'
import { pendingCommits } from '#shared/apps/appStateLabels.ts'
import type { App } from '#shared/model/apps/app.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import classes from './Apps.module.css'
import { formatSource } from './appDisplay.ts'
import { GitCredentialsForm } from './GitCredentialsForm.tsx'
import { SettingsForm, validateSettings } from './SettingsForm.tsx'
import { useClusterHost } from '#api/useClusterHost.ts'
import { AutoDeployLocation } from './AutoDeployLocation.tsx'
import {
  useAppCommits,
  useDeployCommit,
  useCheckCommits,
  useRunWithoutConfirm,
  useRunningOperation,
} from './useApps.ts'
import { ValueInput } from '#ui/form/ValueInput.tsx'

interface AutoDeployPanelProps {
  readonly app: App
  /** Whether Traefik routes to the app. */
  readonly isRouted: boolean
}

export function AutoDeployPanel({ app, isRouted }: AutoDeployPanelProps) {
  const blocked = useDisabledReason()
  const connectionId = useConnectionId()
  const { commits: allCommits, isLoaded, statusOf } = useAppCommits()
  const commits = allCommits.find((each) => each.app === app.name)
  const host = useClusterHost()
  const running = useRunningOperation(app.name, 'app.deploy')
  const commitStatus = statusOf(app)
  const pending = running === undefined && commits !== undefined ? pendingCommits(app, commits) : []
  const change = useRunWithoutConfirm()
  const check = useCheckCommits(app.name)
  const deploy = useDeployCommit(app)
  const deployError = deploy.error === null ? null : errorData(deploy.error)
  const isDemo = useClusterSelect(({ connection }) => connection.demo)
  const disabledReason = blocked ?? (isDemo ? 'The demo swarm cannot build images' : null)
  return (
    <Panel
      title="Auto-deploy"
      action={
        <DisabledReason reason={blocked}>
          <Switch
            aria-label="Deploy new commits"
            checked={app.autoDeploy}
            disabled={change.isPending || blocked !== null}
            onChange={(event) =>
              change.mutate({ kind: 'app.settings', app: app.name, autoDeploy: event.currentTarget.checked })
            }
          />
        </DisabledReason>
      }
    >
      <DescriptionList
        facts={[
          { label: 'Repository', value: <span className={classes.mono}>{formatSource(app.source)}</span> },
          ...(app.autoDeploy && host.state !== 'none' && host.state !== 'notAttached'
            ? [{ label: 'Runs on', value: <AutoDeployLocation app={app.name} host={host} /> }]
            : []),
          {
            label: 'Last checked',
            value: isLoaded && (
              <>
                {commits?.readAt ? <RelativeTime at={commits.readAt} suffix="ago" /> : 'not yet'}
                <span className={classes.faint}> (every {app.autoDeploy ? 'minute' : '10 min'})</span>
              </>
            ),
          },
          {
            label: 'Pre-deploy',
            value: (
              <>
                {app.before === '' ? 'none ' : <span className={classes.mono}>{app.before} </span>}
                <DisabledReason reason={blocked}>
                  <Button
                    size="xs"
                    variant="subtle"
                    aria-label="Change the pre-deploy command"
                    onClick={() =>
                      openDialog('Pre-deploy command', (control) => (
                        <PreDeployDialog connectionId={connectionId} app={app} control={control} />
                      ))
                    }
                  >
                    Change…
                  </Button>
                </DisabledReason>
              </>
            ),
          },
        ]}
      />
      <DisabledReason reason={blocked ?? (isRouted ? null : 'Requires a domain routed by Traefik')}>
        <Switch
          className={classes.blueGreen ?? ''}
          label="Blue-green"
          description="New versions start alongside the live one and receive no requests until you switch traffic."
          checked={app.blueGreen}
          disabled={change.isPending || blocked !== null || !isRouted}
          onChange={(event) =>
            change.mutate({ kind: 'app.settings', app: app.name, blueGreen: event.currentTarget.checked })
          }
        />
      </DisabledReason>
      <div className={classes.check} aria-live="polite">
        {running === undefined ? (
          <StatusLabel status={commitStatus.status}>{commitStatus.text}</StatusLabel>
        ) : (
          <StatusLabel status="busy">{running.title}</StatusLabel>
        )}
        {running === undefined && commitStatus.detail !== '' && (
          <p className={classes.faint}>{commitStatus.detail}</p>
        )}
        {pending.length > 0 && (
          <ul className={classes.waiting} aria-label="Pending commits">
            {pending.map(({ commit, subject, by, at }) => (
              <li key={commit}>
                <Button
                  size="compact-xs"
                  px={0}
                  variant="subtle"
                  classNames={{ root: classes.mono ?? '' }}
                  aria-label={`Deploy ${commit.slice(0, 7)}`}
                  disabled={disabledReason !== null || deploy.isPending}
                  onClick={() => deploy.mutate(commit)}
                >
                  {commit.slice(0, 7)}
                </Button>
                <span title={subject}>{subject}</span>
                <span className={classes.faint}>
                  {by}, <RelativeTime at={at} />
                </span>
              </li>
            ))}
          </ul>
        )}
        {deployError !== null && <ErrorNotice error={deployError} />}
        {deployError?.code === 'git.loginNeeded' && (
          <GitCredentialsForm url={app.source.url} onSaved={() => deploy.mutate(null)} />
        )}
        <div className={classes.buttons}>
          <DisabledReason
            reason={disabledReason ?? (running === undefined ? null : 'A deploy is in progress')}
          >
            <Button
              size="xs"
              variant="default"
              loading={deploy.isPending}
              onClick={() => deploy.mutate(null)}
            >
              {commitStatus.commit === null
                ? 'Deploy latest commit…'
                : `Deploy ${commitStatus.commit.slice(0, 7)}…`}
            </Button>
          </DisabledReason>
          <Button size="xs" variant="default" loading={check.isPending} onClick={() => check.mutate()}>
            Check now
          </Button>
        </div>
      </div>
    </Panel>
  )
}

interface PreDeployDialogProps {
  readonly connectionId: string
  readonly app: App
  readonly control: DialogControl
}

function PreDeployDialog({ connectionId, app, control }: PreDeployDialogProps) {
  const form = useFormState({
    initial: { before: app.before },
    validate: (values) => validateSettings(app.name, values),
  })
  return (
    <SettingsForm
      connectionId={connectionId}
      control={control}
      action={form.data}
      isReady={form.values.before.trim() !== app.before}
    >
      <ValueInput
        label="Command"
        description="Runs once before each deploy, with the new image and the app’s environment and networks. If the command fails, the previous version keeps running."
        placeholder="npm run migrate"
        {...form.text('before')}
        {...plainText}
        data-autofocus
      />
    </SettingsForm>
  )
}
