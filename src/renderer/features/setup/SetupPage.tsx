// Loads a swarm setup and chooses the wizard page from the URL and the state of the setup.
// Redirects to the cluster when setup finishes.
import { Button } from '@mantine/core'
import { useEffect, useMemo } from 'react'
import { Link, Navigate, useNavigate, useParams } from 'react-router'
import type { Setup } from '../../../shared/model/setup/setup.ts'
import { address } from '../../api/pageUrls.ts'
import { useApi } from '../../api/ApiProvider.tsx'
import { useLiveValue } from '../../api/clusterHooks.ts'
import { ErrorNotice } from '../../ui/notice/ErrorNotice.tsx'
import { LoadingRows } from '../../ui/page/LoadingRows.tsx'
import { Panel } from '../../ui/page/Panel.tsx'
import { UnlockKey } from './UnlockKey.tsx'
import { usePageTitle } from '../../ui/page/usePageTitle.ts'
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
 * Redirects to the cluster. If the setup created a swarm with autolock on, this page first shows the unlock
 * key so that the user can save it.
 */
function FinishedSetup({ setup: { id, kind, connectionId, choices } }: { readonly setup: Setup }) {
  const navigate = useNavigate()
  if (connectionId === null) return <Navigate to={address.welcome} replace />
  const next = kind === 'new' ? address.overview(connectionId) : address.nodes(connectionId)
  if (kind === 'join' || !choices.options.autolock) return <Navigate to={next} replace />
  return (
    <main id="content" className={classes.standalone}>
      <div tabIndex={-1}>
        <h1 className={classes.title}>{choices.name} is ready. Store its unlock key before you continue.</h1>
        <Panel title="Unlock key">
          <UnlockKey
            connectionId={connectionId}
            setupId={id}
            isNew
            onClose={() => void navigate(next, { replace: true })}
          />
        </Panel>
      </div>
    </main>
  )
}
