// Loads a swarm setup and chooses the wizard page from the URL and the state of the setup.
// Redirects to the cluster when setup finishes.
import { Button } from '@mantine/core'
import { useEffect, useMemo } from 'react'
import { Link, Navigate, useNavigate, useParams } from 'react-router'
import type { Setup } from '#shared/model/setup/setup.ts'
import { address } from '#api/pageUrls.ts'
import { useApi } from '#api/ApiProvider.tsx'
import { useLiveValue } from '#api/clusterHooks.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { UnlockKey } from './UnlockKey.tsx'
import { usePageTitle } from '#ui/page/usePageTitle.ts'
import { CheckPage } from './check/CheckPage.tsx'
import { machineNames } from './machineNames.ts'
import { MachinesPage } from './machines/MachinesPage.tsx'
import { resolveWizardPage } from './wizardSteps.ts'
import { SetupContext, type SetupContextValue } from './setupContext.ts'
import { SetupFrame } from './SetupFrame.tsx'
import { createSetupStore, type SetupStoreState, type SetupStore } from './setupStore.ts'
import classes from './Setup.module.css'

export function SetupPage() {
  const { setupId = '' } = useParams()
  return <SetupLoader key={setupId} id={setupId} />
}

function SetupLoader({ id }: { readonly id: string }) {
  const api = useApi()
  const store = useMemo(() => createSetupStore(api.client, api.transportStatus, id), [api, id])
  useEffect(() => store.open(), [store])
  const state = useLiveValue(store)
  if (state.setup !== null) return <LoadedSetup store={store} state={state} setup={state.setup} />
  return (
    <main id="content" className={classes.standalone}>
      <div tabIndex={-1}>
        {state.error === null ? (
          <LoadingRows label="Loading the setup" rows={8} />
        ) : (
          <>
            <h1 className={classes.title}>Setup</h1>
            <ErrorNotice
              error={state.error}
              title="The setup could not be loaded."
              action={
                <Button size="xs" variant="default" component={Link} to={address.welcome}>
                  Show your clusters
                </Button>
              }
            />
          </>
        )}
      </div>
    </main>
  )
}

interface LoadedSetupProps {
  readonly store: SetupStore
  readonly state: SetupStoreState
  readonly setup: Setup
}

function LoadedSetup({ store, state, setup }: LoadedSetupProps) {
  const { step: requestedStep } = useParams()
  const names = useMemo(() => machineNames(setup), [setup])
  usePageTitle(setup.kind === 'new' ? 'New swarm' : 'Add servers')
  if (setup.state === 'done') return <FinishedSetup setup={setup} />
  const page = resolveWizardPage(setup, requestedStep)
  if (page !== requestedStep) return <Navigate to={address.setup(setup.id, page)} replace />
  const contextValue: SetupContextValue = {
    setup,
    names,
    change: store.change,
    waitForSave: store.waitForSave,
  }
  return (
    <SetupContext value={contextValue}>
      <SetupFrame state={state} onRetry={store.retry} page={page}>
        {page === 'machines' ? <MachinesPage /> : <CheckPage />}
      </SetupFrame>
    </SetupContext>
  )
}

/**
 * Redirects to the cluster. This page first shows any changes that a restart may undo, and the unlock key of a
 * new swarm with autolock on.
 */
function FinishedSetup({ setup }: { readonly setup: Setup }) {
  const { id, kind, connectionId, choices, restartWarnings = [] } = setup
  const navigate = useNavigate()
  if (connectionId === null) return <Navigate to={address.welcome} replace />
  const next = kind === 'new' ? address.overview(connectionId) : address.nodes(connectionId)
  const hasKey = kind === 'new' && choices.options.autolock
  if (!hasKey && restartWarnings.length === 0) return <Navigate to={next} state="afterSetup" replace />
  const close = () => void navigate(next, { state: 'afterSetup', replace: true })
  return (
    <main id="content" className={classes.standalone}>
      <div tabIndex={-1}>
        <h1 className={classes.title}>
          {kind === 'new' ? `${choices.name} is ready.` : 'The servers have joined.'}
          {hasKey && ' Store its unlock key before you continue.'}
        </h1>
        {restartWarnings.length > 0 && (
          <AttentionNotice tone="warn" title="Some changes may not survive a restart">
            {restartWarnings.map((text) => (
              <p key={text}>{text}.</p>
            ))}
          </AttentionNotice>
        )}
        {hasKey ? (
          <Panel title="Unlock key">
            <UnlockKey connectionId={connectionId} setupId={id} isNew onClose={close} />
          </Panel>
        ) : (
          <div>
            <Button size="md" autoFocus onClick={close}>
              Open the cluster
            </Button>
          </div>
        )}
      </div>
    </main>
  )
}
