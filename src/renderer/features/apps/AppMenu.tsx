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
import { address } from '../../api/addresses.ts'
import { useClusterSelect, useConnectionId } from '../../api/cluster.ts'
import { useAct } from '../actions/useAct.tsx'
import { useBlocked } from '../actions/useBlocked.ts'
import { tellFailure } from '../connections/tellFailure.ts'
import { restartOf, scaleOf } from '../services/serviceWords.ts'
import { openDeployCommit } from './DeployCommitDialog.tsx'
import { openNewPreview } from './previews/NewPreviewDialog.tsx'
import { useDeployCommit } from './useApps.ts'

export interface AppMenuItemsProps {
  readonly app: App
  readonly service: Service
}

export function AppMenuItems({ app, service }: AppMenuItemsProps) {
  const connectionId = useConnectionId()
  const act = useAct()
  const blocked = useBlocked()
  const isDemo = useClusterSelect(({ connection }) => connection.demo)
  const deploy = useDeployCommit(app)
  const why = blocked ?? (isDemo ? 'The demo swarm cannot build images' : null)
  const item = (icon: ReactNode, words: string, onClick: () => void, disabled = blocked !== null) => (
    <Menu.Item disabled={disabled} leftSection={icon} onClick={onClick}>
      {words}
    </Menu.Item>
  )
  const drawn = { size: 15, stroke: 1.6, 'aria-hidden': true } as const
  return (
    <>
      {why !== null && <Menu.Label>{why}</Menu.Label>}
      {item(
        <IconGitCommit {...drawn} />,
        'Deploy latest commit…',
        () => void deploy.mutateAsync(null).catch(tellFailure),
        why !== null,
      )}
      {item(<IconGitBranch {...drawn} />, 'Deploy a commit…', () =>
        openDeployCommit({ connectionId, app, isDemo }),
      )}
      {app.preview === undefined &&
        item(<IconGitPullRequest {...drawn} />, 'Preview a branch…', () =>
          openNewPreview({ connectionId, app }),
        )}
      {item(<IconArrowsDiagonal {...drawn} />, 'Scale…', () => act(scaleOf(service)))}
      {item(<IconRefresh {...drawn} />, 'Restart…', () => act(restartOf(service)))}
      <Menu.Item
        component={Link}
        to={address.appLogs(connectionId, app.name)}
        leftSection={<IconFileText {...drawn} />}
      >
        Logs
      </Menu.Item>
      {app.url !== null && (
        <Menu.Item
          component="a"
          href={app.url}
          target="_blank"
          rel="noreferrer"
          leftSection={<IconExternalLink {...drawn} />}
        >
          Open site
        </Menu.Item>
      )}
      <Menu.Divider />
      <Menu.Item
        color="red"
        disabled={blocked !== null}
        leftSection={<IconTrash {...drawn} />}
        onClick={() => act({ kind: 'app.remove', app: app.name })}
      >
        Remove…
      </Menu.Item>
    </>
  )
}
