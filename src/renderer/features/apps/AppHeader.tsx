// The app page's header, with its status, tabs and actions.
import { ActionIcon, Button, Menu } from '@mantine/core'
import { IconDots, IconExternalLink, IconGitCommit } from '@tabler/icons-react'
import { Link, NavLink } from 'react-router'
import type { App } from '#shared/model/apps/app.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { address } from '#api/pageUrls.ts'
import { useClusterSelect } from '#api/clusterHooks.ts'
import { DetailHeader } from '#ui/page/DetailHeader.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import tabs from '#ui/page/PageTabs.module.css'
import { Pill } from '#ui/status/Pill.tsx'
import { serviceStatus } from '#ui/status/status.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { AppMenuItems } from './AppMenu.tsx'
import { openDeployCommit } from './DeployCommitDialog.tsx'

export function AppHeader({ app, service }: { readonly app: App; readonly service: Service }) {
  const { id: connectionId, demo: isDemo } = useClusterSelect(({ connection }) => connection)
  const blocked = useDisabledReason()
  const state = serviceStatus(service)
  return (
    <DetailHeader
      crumb={{ label: 'Apps', to: address.apps(connectionId) }}
      title={app.name}
      pill={<Pill status={state.status}>{state.word}</Pill>}
      tabs={
        <nav className={tabs.tabs} aria-label="App pages">
          <NavLink to={address.app(connectionId, app.name)} end>
            Overview
          </NavLink>
          <NavLink to={address.appLogs(connectionId, app.name)}>Logs</NavLink>
        </nav>
      }
      actions={
        <>
          {app.url !== null && (
            <Button
              component="a"
              href={app.url}
              target="_blank"
              rel="noreferrer"
              variant="default"
              leftSection={<IconExternalLink size={15} stroke={1.6} aria-hidden />}
            >
              Open site
            </Button>
          )}
          <DisabledReason reason={blocked}>
            <Button
              variant="default"
              leftSection={<IconGitCommit size={15} stroke={1.6} aria-hidden />}
              onClick={() => openDeployCommit({ connectionId, app, isDemo })}
            >
              Deploy a commit…
            </Button>
          </DisabledReason>
          <Button component={Link} to={address.service(connectionId, app.name)} variant="default">
            Service
          </Button>
          <Menu position="bottom-end">
            <Menu.Target>
              <ActionIcon aria-label={`More actions for ${app.name}`}>
                <IconDots size={16} stroke={1.6} aria-hidden />
              </ActionIcon>
            </Menu.Target>
            <Menu.Dropdown>
              <AppMenuItems app={app} service={service} />
            </Menu.Dropdown>
          </Menu>
        </>
      }
    />
  )
}
