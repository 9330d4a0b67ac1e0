// Selects the server for the always-on host, and checks it.
import { Button, PasswordInput, Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import type { Endpoint } from '#shared/model/connection.ts'
import type { InstallTarget } from '#shared/state/alwaysOn.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { LoadingRows } from '#ui/page/LoadingRows.tsx'
import { emptyForm, validateConnectionForm } from '../connections/connectionForm.ts'
import { EndpointFields } from '../connections/EndpointFields.tsx'
import { hostKeyOf } from '../connections/sshErrorDetails.ts'
import { useEndpointForm } from '../connections/useEndpointForm.ts'
import { VerifyHostKeyDialog } from '../connections/VerifyHostKeyDialog.tsx'
import classes from './AlwaysOn.module.css'

const OTHER = 'other'
const ONCE = { staleTime: Infinity, gcTime: 0, retry: false } as const

export type ServerChoice = ReturnType<typeof useServerChoice>

/** `checked` is set once the chosen server has passed its checks. */
export function useServerChoice(preferredConnectionId: string | null) {
  const client = useClient()
  const servers = useQuery({
    queryKey: ['alwaysOnServers'],
    queryFn: ({ signal }) => client.alwaysOn.servers(undefined, { signal }),
    ...ONCE,
  })
  const nodes = (servers.data ?? []).map((node) => ({
    ...node,
    value: `${node.connectionId}/${node.nodeId}`,
  }))
  const endpointForm = useEndpointForm(emptyForm(), (values) =>
    validateConnectionForm({ ...values, name: 'host' }),
  )
  const sudoForm = useFormState({ initial: { password: '' } })
  // `attempt` stands for the submitted fields in the query key, because they contain passwords.
  const [input, setInput] = useState<{
    value?: string
    endpoint?: Endpoint
    sudoPassword?: string
    attempt: number
  }>({
    attempt: 0,
  })
  const suggested = nodes.find(({ connectionId }) => connectionId === preferredConnectionId) ?? nodes[0]
  const value = input.value ?? suggested?.value ?? (servers.isPending ? null : OTHER)
  const node = nodes.find((each) => each.value === value)
  const target: InstallTarget | undefined = node
    ? { kind: 'node', connectionId: node.connectionId, nodeId: node.nodeId, sudoPassword: input.sudoPassword }
    : input.endpoint && { kind: 'ssh', endpoint: input.endpoint }
  const plan = useQuery({
    queryKey: ['alwaysOnInstall', value, input.attempt],
    queryFn: async ({ signal }) =>
      target && { target, plan: await client.alwaysOn.planInstall({ target }, { signal }) },
    enabled: target !== undefined,
    ...ONCE,
  })
  return {
    nodes,
    value,
    endpointForm,
    sudoForm,
    checked: plan.data,
    isChecking: servers.isPending || plan.isFetching,
    error: plan.error === null || plan.isFetching ? null : errorData(plan.error),
    retry: () => void plan.refetch(),
    change: (next: Omit<typeof input, 'attempt'>) =>
      setInput({ ...(value !== null && { value }), ...next, attempt: input.attempt + 1 }),
  }
}

export function ServerPicker({ choice }: { readonly choice: ServerChoice }) {
  const { nodes, value, endpointForm, sudoForm, checked, isChecking, error, retry, change } = choice
  const [dismissedKey, dismissKey] = useState<string | null>(null)
  const hostKey = error?.code === 'ssh.hostKeyUnknown' ? hostKeyOf(error) : null
  const needsSudoPassword = value !== OTHER && error?.details?.['sudo'] !== undefined
  const checkButton = (
    <div className={classes.buttons}>
      <Button type="submit" variant="default" loading={isChecking}>
        Check server
      </Button>
    </div>
  )
  return (
    <>
      {nodes.length > 0 && (
        <Select
          label="Server"
          data={[
            ...nodes.map((node) => ({ value: node.value, label: `${node.hostname} (${node.cluster})` })),
            { value: OTHER, label: 'Another SSH host' },
          ]}
          value={value}
          onChange={(next) => next !== null && change({ value: next })}
          searchable={nodes.length > 8}
          allowDeselect={false}
        />
      )}
      {value === OTHER && checked === undefined && (
        <form
          className={classes.content}
          onSubmit={endpointForm.onSubmit(({ endpoint }) => {
            dismissKey(null)
            change({ endpoint })
          })}
          noValidate
        >
          <EndpointFields {...endpointForm.endpointProps} hasEngine={false} autoFocus />
          {checkButton}
        </form>
      )}
      {value === OTHER && checked !== undefined && (
        <p>
          {endpointForm.values.target.user}@{endpointForm.values.target.host}{' '}
          <Button variant="subtle" size="compact-sm" onClick={() => change({})}>
            Change
          </Button>
        </p>
      )}
      {value !== OTHER && isChecking && <LoadingRows label="Checking the server" rows={3} />}
      {needsSudoPassword && (
        <form
          className={classes.content}
          onSubmit={sudoForm.onSubmit(({ password }) => change({ sudoPassword: password }))}
        >
          <PasswordInput
            label="Password for sudo"
            {...sudoForm.text('password')}
            error={error.details?.['sudo'] === 'refused' ? 'sudo rejected the password.' : undefined}
            autoComplete="off"
            autoFocus
          />
          {checkButton}
        </form>
      )}
      {error !== null && !needsSudoPassword && (
        <ErrorNotice
          error={error}
          scrollIntoView
          onRetry={
            value === OTHER
              ? undefined
              : () => {
                  dismissKey(null)
                  retry()
                }
          }
        />
      )}
      {hostKey !== null && dismissedKey !== hostKey.fingerprint && (
        <VerifyHostKeyDialog
          name={hostKey.host}
          hostKey={hostKey}
          onClose={() => dismissKey(hostKey.fingerprint)}
          onTrusted={retry}
        />
      )}
    </>
  )
}
