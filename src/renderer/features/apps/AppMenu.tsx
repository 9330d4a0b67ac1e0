// The actions menu used in an app's table row and page header.
import { Menu } from '@mantine/core'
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
import type { ReactNode } from 'react'
import { Link } from 'react-router'
import type { App } from '../../../shared/model/app.ts'
import type { Service } from '../../../shared/model/service.ts'
import { address } from '../../api/pageUrls.ts'
import { useClusterSelect, useConnectionId } from '../../api/clusterHooks.ts'
import { useActionDialog } from '../actions/useActionDialog.tsx'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { notifyError } from '../../ui/notifyError.ts'
import { toRestartAction, toScaleAction } from '../services/serviceHelpers.ts'
import { openDeployCommit } from './DeployCommitDialog.tsx'
import { openNewPreview } from './previewEnvironments/NewPreviewDialog.tsx'
import { useDeployCommit } from './useApps.ts'

export interface AppMenuItemsProps {
  readonly app: App
  readonly service: Service
}

export function AppMenuItems({ app, service }: AppMenuItemsProps) {
  const connectionId = useConnectionId()
  const act = useActionDialog()
  const blocked = useDisabledReason()
  const isDemo = useClusterSelect(({ connection }) => connection.demo)
  const deploy = useDeployCommit(app)
  const disabledReason = blocked ?? (isDemo ? 'The demo swarm cannot build images' : null)
  const item = (icon: ReactNode, label: string, onClick: () => void, disabled = blocked !== null) => (
    <Menu.Item disabled={disabled} leftSection={icon} onClick={onClick}>
      {label}
    </Menu.Item>
  )
  const iconProps = { size: 15, stroke: 1.6, 'aria-hidden': true } as const
  return (
    <>
      {disabledReason !== null && <Menu.Label>{disabledReason}</Menu.Label>}
      {item(
        <IconGitCommit {...iconProps} />,
        'Deploy latest commit…',
        () => void deploy.mutateAsync(null).catch(notifyError),
        disabledReason !== null,
      )}
      {item(<IconGitBranch {...iconProps} />, 'Deploy a commit…', () =>
        openDeployCommit({ connectionId, app, isDemo }),
      )}
      {app.preview === undefined &&
        item(<IconGitPullRequest {...iconProps} />, 'Preview a branch…', () =>
          openNewPreview({ connectionId, app }),
        )}
      {item(<IconArrowsDiagonal {...iconProps} />, 'Scale…', () => act(toScaleAction(service)))}
      {item(<IconRefresh {...iconProps} />, 'Restart…', () => act(toRestartAction(service)))}
      <Menu.Item
        component={Link}
        to={address.appLogs(connectionId, app.name)}
        leftSection={<IconFileText {...iconProps} />}
      >
        Logs
      </Menu.Item>
      {app.url !== null && (
        <Menu.Item
          component="a"
          href={app.url}
          target="_blank"
          rel="noreferrer"
          leftSection={<IconExternalLink {...iconProps} />}
        >
          Open site
        </Menu.Item>
      )}
      <Menu.Divider />
      <Menu.Item
        color="red"
        disabled={blocked !== null}
        leftSection={<IconTrash {...iconProps} />}
        onClick={() => act({ kind: 'app.remove', app: app.name })}
      >
        Remove…
      </Menu.Item>
    </>
  )
}
