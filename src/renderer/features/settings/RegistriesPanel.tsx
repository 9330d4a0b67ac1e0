// Lists registry credentials from Swarmdeck and the Docker CLI, and lets the user log in and out.
import { Button, PasswordInput, Select, TextInput } from '@mantine/core'
import { useMutation, useQueryClient, useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'
import { contract } from '#shared/contract/index.ts'
import type { RegistryLogin } from '#shared/model/containers/registry.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnections } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { keys, registriesQuery } from '#api/queries.ts'
import { ConfirmForm } from '#ui/dialog/ConfirmForm.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { DialogForm } from '#ui/form/DialogForm.tsx'
import { plainText } from '#ui/form/inputProps.ts'
import { useFormState } from '#ui/form/useFormState.ts'
import { validate } from '#ui/form/validation.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { type DialogControl, openDialog } from '#ui/dialog/openDialog.tsx'
import typography from '#ui/typography.module.css'
import { useSecretStorageNote } from '../connections/secretStorageNote.ts'
import classes from './SettingsPage.module.css'

const NO_CLUSTER_MESSAGE = 'Connect to a cluster first. Credentials are verified through the cluster.'

export function RegistriesPanel() {
  const client = useClient()
  const credentialsQuery = useQuery(registriesQuery(client))
  const clusters = useConnectedClusters()
  return (
    <Panel
      title="Registries"
      count={credentialsQuery.data?.length}
      flush={(credentialsQuery.data?.length ?? 0) > 0}
      action={
        <DisabledReason reason={clusters.length === 0 ? NO_CLUSTER_MESSAGE : null}>
          <Button size="xs" variant="default" onClick={() => openLoginDialog(clusters)}>
            Log in…
          </Button>
        </DisabledReason>
      }
    >
      {credentialsQuery.isPending && <LoadingRows label="Loading credentials" rows={2} />}
      {credentialsQuery.isError && (
        <ErrorNotice
          error={errorData(credentialsQuery.error)}
          onRetry={() => void credentialsQuery.refetch()}
        />
      )}
      {credentialsQuery.data?.length === 0 && (
        <p className={typography.muted}>
          Log in to pull private images. Swarmdeck uses your credentials to look up images, and the nodes need
          them to pull. Deploying a stack sends them to the cluster. For a single service, you choose whether
          to send them.
        </p>
      )}
      {(credentialsQuery.data?.length ?? 0) > 0 && (
        <ul className={classes.registries} aria-label="Registry credentials">
          {credentialsQuery.data?.map((credentials) => (
            <CredentialsRow
              key={`${credentials.source} ${credentials.server} ${credentials.from}`}
              login={credentials}
              clusters={clusters}
            />
          ))}
        </ul>
      )}
    </Panel>
  )
}

const openLoginDialog = (clusters: readonly ClusterRef[], credentials?: RegistryLogin): void =>
  openDialog('Log in to a registry', (control) => (
    <RegistryLoginForm
      control={control}
      clusters={clusters}
      server={credentials?.server ?? ''}
      username={credentials?.username ?? ''}
    />
  ))

function CredentialsRow({
  login: credentials,
  clusters,
}: {
  readonly login: RegistryLogin
  readonly clusters: readonly ClusterRef[]
}) {
  const client = useClient()
  const [firstCluster] = clusters
  const [testResult, setTestResult] = useState<string | null>(null)
  const { server } = credentials
  const test = useMutation({
    mutationFn: (connectionId: string) => client.registries.test({ connectionId, server }),
    onSuccess: ({ detail }) => setTestResult(detail),
    onError: () => setTestResult(null),
  })
  const confirmLogOut = () =>
    openDialog(`Log out of ${server}?`, (control) => <LogOutForm server={server} onClose={control.close} />)
  const { error } = test
  return (
    <li className={classes.registry}>
      <div className={classes.registryRow}>
        <div className={classes.registryText}>
          <strong>{server === '' ? `Credential helper ${credentials.from}` : server}</strong>
          <span>
            {credentials.trouble === null
              ? describeCredentials(credentials)
              : `Could not read credentials: ${credentials.trouble}`}
          </span>
        </div>
        {credentials.trouble !== null && <StatusLabel status="warn">Not usable</StatusLabel>}
        {testResult !== null && error === null && <StatusLabel status="ok">{testResult}</StatusLabel>}
        {credentials.trouble === null && (
          <DisabledReason reason={firstCluster === undefined ? NO_CLUSTER_MESSAGE : null}>
            <Button
              size="xs"
              variant="default"
              loading={test.isPending}
              onClick={() => firstCluster !== undefined && test.mutate(firstCluster.id)}
            >
              Test
            </Button>
          </DisabledReason>
        )}
        {credentials.source === 'saved' && (
          <>
            <DisabledReason reason={firstCluster === undefined ? NO_CLUSTER_MESSAGE : null}>
              <Button size="xs" variant="default" onClick={() => openLoginDialog(clusters, credentials)}>
                Log in again…
              </Button>
            </DisabledReason>
            <Button size="xs" variant="default" color="red" onClick={confirmLogOut}>
              Log out…
            </Button>
          </>
        )}
      </div>
      {error !== null && <ErrorNotice error={errorData(error)} />}
    </li>
  )
}

function describeCredentials({ username, source, from, kept: storage, shadowed }: RegistryLogin): string {
  const user = username === '' ? 'A token' : username
  const origin = {
    saved:
      storage === 'missing'
        ? 'saved in Swarmdeck, but can no longer be decrypted; log in again'
        : storage === 'session'
          ? 'kept until Swarmdeck closes'
          : 'saved and encrypted in Swarmdeck',
    dockerConfig: `from Docker on this computer (${from})`,
    helper: `from the credential helper ${from}`,
  }[source]
  return `${user}, ${origin}${shadowed ? '; overridden by the credentials in Swarmdeck' : ''}`
}

interface LogOutFormProps {
  readonly server: string
  readonly onClose: () => void
}

function LogOutForm({ server, onClose }: LogOutFormProps) {
  const client = useClient()
  const cache = useQueryClient()
  const logOut = useMutation({
    mutationFn: () => client.registries.logOut({ server }),
    onSuccess: onClose,
    onSettled: () => cache.invalidateQueries({ queryKey: keys.registries }),
  })
  return (
    <ConfirmForm
      consequences={[
        {
          tone: 'bad',
          text: 'The credentials will be deleted from Swarmdeck.',
          detail: 'Your registry account is not affected.',
        },
        {
          tone: 'ok',
          text: 'Existing services will keep their copy of the credentials.',
          detail:
            'Each service will keep using these credentials to pull images until you update it with new credentials.',
        },
      ]}
      confirm={`Log out of ${server}`}
      destructive
      busy={logOut.isPending}
      error={logOut.error === null ? null : errorData(logOut.error)}
      onClose={onClose}
      onConfirm={() => logOut.mutate()}
    />
  )
}

// The registry login dialog. The credentials are tested from a cluster before they are encrypted and saved.

interface RegistryLoginFormProps {
  readonly control: DialogControl
  readonly clusters: readonly ClusterRef[]
  /** Empty when adding a registry. */
  readonly server: string
  readonly username: string
}

function RegistryLoginForm({ control, clusters, ...initialValues }: RegistryLoginFormProps) {
  const client = useClient()
  const cache = useQueryClient()
  const storage = useSecretStorageNote()
  const form = useFormState({
    initial: { ...initialValues, password: '', connectionId: clusters[0]?.id ?? '' },
    validate: (values) => validate(contract.registries.logIn.input, values),
    quietIfEmpty: ['server', 'username', 'password', 'connectionId'],
  })
  return (
    <DialogForm
      form={form}
      onSubmit={async (credentials) => {
        await client.registries.logIn(credentials)
        void cache.invalidateQueries({ queryKey: keys.registries })
        control.close()
      }}
      onCancel={control.close}
      submitLabel="Log in"
      disabled={!form.isValid}
      errorTitle="The credentials were not saved."
    >
      <TextInput
        label="Registry"
        description="For example, docker.io, ghcr.io or registry.example.com:5000."
        {...form.text('server')}
        {...plainText}
        data-autofocus
      />
      <TextInput label="User name" {...form.text('username')} {...plainText} />
      <PasswordInput
        label="Password or access token"
        description={storage}
        {...form.text('password')}
        autoComplete="off"
        visibilityToggleButtonProps={{ 'aria-label': 'Show the password' }}
      />
      <Select
        label="Cluster to test on"
        description="The test login runs from this cluster, because its nodes pull the images."
        data={clusters.map(({ id, name }) => ({ value: id, label: name }))}
        {...form.select('connectionId')}
      />
    </DialogForm>
  )
}

// Only connected clusters can verify registry credentials.

interface ClusterRef {
  readonly id: string
  readonly name: string
}

function useConnectedClusters(): readonly ClusterRef[] {
  const { list } = useConnections()
  return useMemo(
    () =>
      (list ?? [])
        .filter(({ connection, glance }) => !connection.demo && glance.link.state === 'connected')
        .map(({ connection }) => ({ id: connection.id, name: connection.name })),
    [list],
  )
}
