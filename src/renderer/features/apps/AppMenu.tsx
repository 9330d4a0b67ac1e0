// The actions menu used in an app's table row and page header.
import {
  IconArrowsDiagonal,
  IconExternalLink,
  IconFileText,
  IconGitBranch,
  IconGitCommit,
  IconGitPullRequest,
  IconRefresh,
  IconTrash,
} from '@tabler/icons-react'
import type { App } from '#shared/model/apps/app.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { notifyError } from '#ui/notice/notifyError.ts'
import { toRestartAction, toScaleAction } from '../services/serviceHelpers.ts'
import { openDeployCommit } from './DeployCommitDialog.tsx'
import { openNewPreview } from './previewEnvironments/NewPreviewDialog.tsx'
import { useDeployCommit } from './useApps.ts'
import { ActionMenuItems } from '#ui/page/ObjectActions.tsx'
import { useActionItem } from '../actions/useActionItem.ts'

export interface AppMenuItemsProps {
  readonly app: App
  readonly service: Service
}

export function AppMenuItems({ app, service }: AppMenuItemsProps) {
  const connectionId = useConnectionId()
  const { url } = app
  const opens = useActionItem()
  const blocked = useDisabledReason()
  const isDemo = useClusterSelect(({ connection }) => connection.demo)
  const deploy = useDeployCommit(app)
  const disabledReason = blocked ?? (isDemo ? 'The demo swarm cannot build images' : null)
  return (
    <ActionMenuItems
      actions={[
        { label: 'Logs', icon: IconFileText, to: address.appLogs(connectionId, app.name) },
        url !== null &&
          !isDemo && {
            label: 'Open site',
            icon: IconExternalLink,
            run: () => window.open(url, '_blank', 'noreferrer'),
          },
        {
          label: 'Deploy latest commit…',
          group: 'deploy',
          icon: IconGitCommit,
          disabledReason,
          run: () => void deploy.mutateAsync(null).catch(notifyError),
        },
        {
          label: 'Deploy a commit…',
          group: 'deploy',
          icon: IconGitBranch,
          disabledReason: blocked,
          run: () => openDeployCommit({ connectionId, app, isDemo }),
        },
        app.preview === undefined && {
          label: 'Preview a branch…',
          group: 'deploy',
          icon: IconGitPullRequest,
          disabledReason: blocked,
          run: () => openNewPreview({ connectionId, app }),
        },
        { label: 'Scale…', group: 'change', icon: IconArrowsDiagonal, ...opens(toScaleAction(service)) },
        { label: 'Restart…', group: 'change', icon: IconRefresh, ...opens(toRestartAction(service)) },
        {
          label: 'Remove…',
          icon: IconTrash,
          isDestructive: true,
          ...opens({ kind: 'app.remove', app: app.name }),
        },
      ]}
    />
  )
}
