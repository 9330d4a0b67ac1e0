// Shows the progress or failure of an app's first deploy, before its service exists.
import { Button } from '@mantine/core'
import { Link } from 'react-router'
import type { AppBuild } from '#shared/model/apps/app.ts'
import type { Operation } from '#shared/state/operation.ts'
import { address } from '#api/pageUrls.ts'
import { useConnectionId } from '#api/clusterHooks.ts'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DetailPage } from '#ui/page/DetailPage.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { Pill } from '#ui/status/Pill.tsx'
import { OperationSteps } from '../operations/OperationSteps.tsx'
import { operationStatus } from '../operations/operationStatus.ts'
import { ActionButton } from '../actions/ActionButton.tsx'
import classes from './Apps.module.css'
import { BuildLogPanel } from './BuildLogPanel.tsx'
import { buildStateLabels } from './appDisplay.ts'
import { toRebuildAction } from './previewEnvironments/PreviewDetailsPanel.tsx'

export interface FirstDeployProps {
  readonly name: string
  /** The app's latest deploy. Undefined after Swarmdeck restarts, because operations are kept only in memory. */
  readonly operation: Operation | undefined
  readonly build: AppBuild | undefined
}

export function FirstDeploy({ name, operation, build }: FirstDeployProps) {
  const connectionId = useConnectionId()
  const isRunning = operation?.state === 'running'
  const preview = operation?.action.kind === 'app.deploy' ? operation.action.preview : undefined
  const { status, word } = isRunning
    ? { status: 'busy' as const, word: 'Building' }
    : operation !== undefined
      ? operationStatus(operation)
      : build === undefined
        ? { status: 'idle' as const, word: 'Not created' }
        : buildStateLabels[build.state]
  return (
    <DetailPage
      scrolls
      head={
        <DetailHeader
          crumb={{ label: 'Apps', to: address.apps(connectionId) }}
          title={name}
          pill={<Pill status={status}>{word}</Pill>}
          actions={
            isRunning ? undefined : preview !== undefined ? (
              <ActionButton action={toRebuildAction(preview)}>Try again…</ActionButton>
            ) : (
              <Button
                component={Link}
                to={`${address.newApp(connectionId)}?again=${encodeURIComponent(name)}`}
              >
                Edit and try again
              </Button>
            )
          }
        />
      }
    >
      <div className={classes.columns}>
        <div className={classes.column}>
          {operation?.error && <ErrorNotice title={`${name} was not created.`} error={operation.error} />}
          <BuildLogPanel name={name} app={null} />
        </div>
        {operation !== undefined && operation.steps.length > 0 && (
          <div className={classes.column}>
            <Panel title="Steps">
              <OperationSteps operation={operation} shown={operation.error?.message} />
            </Panel>
          </div>
        )}
      </div>
    </DetailPage>
  )
}
