import { Button, SegmentedControl, useMantineColorScheme } from '@mantine/core'
import { useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { useClient } from '#api/ApiProvider.tsx'
import { useDesktop } from '#api/desktop.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { appInfoQuery, gitLoginsQuery, keys } from '#api/queries.ts'
import { DisabledFieldset } from '#ui/form/DisabledFieldset.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DescriptionList } from '#ui/DescriptionList.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { PageHeader } from '#ui/page/PageHeader.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { AlwaysOnPanel } from '../alwaysOnHost/AlwaysOnPanel.tsx'
import { HeartbeatPanel } from '../alwaysOnHost/HeartbeatPanel.tsx'
import { useCanAttachHost } from '../alwaysOnHost/useCanAttachHost.ts'
import { useGlobalRoleBlock } from '../actions/useDisabledReason.ts'
import { describeSecretStorage } from '../connections/secretStorageNote.ts'
import { DesktopPanel, DesktopSupportButtons } from './DesktopSettings.tsx'
import { ShortcutList } from '../appShell/ShortcutList.tsx'
import { usePageTitle } from '#ui/page/usePageTitle.ts'
import { CreateTokenForm } from '../accessTokens/CreateTokenForm.tsx'
import { PeoplePanel } from '../accessTokens/PeoplePanel.tsx'
import { RegistriesPanel } from './RegistriesPanel.tsx'
import classes from './SettingsPage.module.css'
import { confirmRemoval } from '#ui/dialog/ConfirmRemoval.tsx'

const schemes = [
  { value: 'auto', label: 'System' },
  { value: 'light', label: 'Light' },
  { value: 'dark', label: 'Dark' },
] as const

const hostLabels = { desktop: 'Desktop window', browser: 'Browser host' } as const

export function SettingsPage() {
  usePageTitle('Settings')
  const { data: app } = useQuery(appInfoQuery(useClient()))
  const desktop = useDesktop()
  const credentialsDisabledReason = useGlobalRoleBlock('operator')
  const hasAllStacks = app !== undefined && app.hasAllStacks !== false
  const [isAddingToken, setAddingToken] = useState(false)
  return (
    <div className={classes.page}>
      <div className={classes.head}>
        <PageHeader title="Settings" />
      </div>
      {isAddingToken && (
        <div className={classes.aside}>
          <CreateTokenForm onClose={() => setAddingToken(false)} />
        </div>
      )}
      <div className={classes.main}>
        <Appearance />
        {desktop !== null && <DesktopPanel client={desktop.client} />}
        {useCanAttachHost() && <AlwaysOnPanel />}
        {app?.role === 'admin' && <HeartbeatPanel />}
        {app?.host === 'browser' && <PeoplePanel onNew={() => setAddingToken(true)} />}
        {hasAllStacks && (
          <DisabledFieldset reason={credentialsDisabledReason}>
            <RegistriesPanel />
            <GitCredentials />
          </DisabledFieldset>
        )}
        <About />
        <Panel title="Keyboard">
          <ShortcutList />
        </Panel>
      </div>
    </div>
  )
}

function Appearance() {
  const { colorScheme, setColorScheme } = useMantineColorScheme()
  return (
    <Panel title="Appearance">
      <div className={classes.row}>
        <div>
          Color scheme
          <p>Choose “System” to match your operating system.</p>
        </div>
        <SegmentedControl
          aria-label="Color scheme"
          value={colorScheme}
          onChange={(value) => setColorScheme(schemes.find((each) => each.value === value)?.value ?? 'auto')}
          data={schemes.map((each) => ({ ...each }))}
        />
      </div>
    </Panel>
  )
}

/**
 * Lists saved Git credentials and lets the user remove them. There is no Add button, because Swarmdeck prompts
 * for credentials when a repository requires them.
 */
function GitCredentials() {
  const client = useClient()
  const cache = useQueryClient()
  const { data: credentials = [] } = useQuery(gitLoginsQuery(client))
  const forget = (server: string) =>
    confirmRemoval(`Forget the credentials for ${server}?`, {
      intro: 'Deploys from its private repositories will fail until you enter credentials again.',
      confirm: 'Forget credentials',
      remove: () =>
        client.apps.forgetLogin({ server }).then(() => cache.invalidateQueries({ queryKey: keys.gitLogins })),
    })
  if (credentials.length === 0) return null
  return (
    <Panel title="Git servers" count={credentials.length} flush>
      <ul className={classes.registries} aria-label="Git credentials">
        {credentials.map(({ server, username }) => (
          <li key={server} className={classes.registry}>
            <div className={classes.registryRow}>
              <div className={classes.registryText}>
                <strong>{server}</strong>
                <span>Logs in to private repositories as {username}</span>
              </div>
              <Button
                size="xs"
                variant="default"
                color="red"
                aria-label={`Forget the credentials for ${server}`}
                onClick={() => forget(server)}
              >
                Forget…
              </Button>
            </div>
          </li>
        ))}
      </ul>
    </Panel>
  )
}

function About() {
  const client = useClient()
  const desktop = useDesktop()
  const app = useQuery(appInfoQuery(client))
  return (
    <Panel title="About">
      {app.isPending && <LoadingRows label="Loading" rows={3} />}
      {app.isError && <ErrorNotice error={errorData(app.error)} onRetry={() => void app.refetch()} />}
      {app.isSuccess && (
        <DescriptionList
          facts={[
            { label: 'Version', value: `Swarmdeck ${app.data.version}` },
            {
              label: 'Runs as',
              value: `${hostLabels[app.data.host]} on ${app.data.platform}, as user ${app.data.user}`,
            },
            { label: 'Data folder', value: <code>{app.data.dataDir}</code> },
            {
              label: 'Passwords and passphrases',
              value: app.data.secrets.persistent
                ? 'Stored encrypted.'
                : describeSecretStorage(app.data.secrets),
            },
          ]}
        />
      )}
      <div className={classes.support}>
        {desktop !== null && <DesktopSupportButtons client={desktop.client} />}
        <a href="/manual/getting-started.html" target="_blank" rel="noreferrer">
          Manual
        </a>
        <a href="/manual/licenses.html" target="_blank" rel="noreferrer">
          Licenses
        </a>
      </div>
    </Panel>
  )
}
