// Controls for the automation rule that deploys new commits from a stack's Git branch.
import { Button, Checkbox, Switch } from '@mantine/core'
import { useMutation, useQuery } from '@tanstack/react-query'
import { useCallback } from 'react'
import { Link } from 'react-router'
import type { AutomationState } from '#shared/state/automation.ts'
import { lastReadFromGit, type GitOrigin } from '#shared/model/swarm/stack.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useLatestStreamItem } from '#api/useLatestStreamItem.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { formatSource } from '../apps/appDisplay.ts'
import { openWebhook, useWebhookDisabledReason } from '../apps/previewEnvironments/WebhookDialog.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import { revisionsQuery } from '../stackDrafts/initialStackSource.ts'
import { HostNotice } from '#ui/notice/HostNotice.tsx'
import { useClusterHost } from '#api/useClusterHost.ts'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { AutoDeployDialog } from './AutoDeployDialog.tsx'

const autoDeployDescription =
  'Automatically deploys new commits that change the stack’s files. If a commit is not safe to deploy unattended, you get an alert instead.'

interface GitAutoDeployState {
  /** The stack's auto-deploy rule. Undefined while loading, and null if the stack has no such rule. */
  readonly rule: AutomationState | null | undefined
  readonly busy: boolean
  readonly set: (enabled: boolean) => void
}

export function useGitAutoDeploy(connectionId: string, stack: string): GitAutoDeployState {
  const client = useClient()
  const { value } = useLatestStreamItem(
    useCallback((signal) => client.automation.watch({ connectionId }, { signal }), [client, connectionId]),
  )
  const host = useClusterHost(connectionId)
  const rules = value?.rules.filter(
    ({ when, actions: [action] }) =>
      when.kind === 'commit' && action?.kind === 'stack.deployNewest' && action.stack === stack,
  )
  const rule = rules?.find(({ on }) => on) ?? rules?.[0]
  const change = useMutation({
    mutationFn: async (on: boolean) => {
      if (rule !== undefined) return client.automation.change({ id: rule.id, to: { on } })
      const actions = [{ kind: 'stack.deployNewest', stack } as const]
      const name = `Deploy ${stack} from Git`
      const draft = { connectionId, name, on, when: { kind: 'commit' } as const, actions }
      await client.automation.add(draft).catch((error: unknown) => {
        if (host.state === 'none' || host.state === 'notAttached') throw error
        openDialog(`Auto-deploy ${stack}`, ({ close }) => (
          <AutoDeployDialog draft={draft} hostError={error} onClose={close} />
        ))
      })
    },
    onError: notifyError,
  })
  return {
    rule: value === null ? undefined : (rule ?? null),
    busy: change.isPending,
    set: (enabled) => change.mutate(enabled),
  }
}

interface GitAutoDeployControlsProps {
  readonly connectionId: string
  readonly stack: string
}

/** Returns null if the stack was not deployed from Git. */
export function useGitOrigin(connectionId: string, stack: string): GitOrigin | null {
  const { data } = useQuery(revisionsQuery(useClient(), connectionId, stack))
  return lastReadFromGit(data ?? []) ?? null
}

/** Auto-deploy cannot watch a commit hash, or a folder on another computer. */
export const isWatchable = ({ url, ref }: GitOrigin): boolean =>
  !/^[0-9a-f]{7,40}$/.test(ref) && !url.startsWith('folder::')

export function GitAutoDeployControls({
  connectionId,
  stack,
  origin,
}: GitAutoDeployControlsProps & { readonly origin: GitOrigin }) {
  const { rule, busy, set } = useGitAutoDeploy(connectionId, stack)
  const blocked = useDisabledReason()
  const host = useClusterHost(connectionId)
  const hasWebhook = useWebhookDisabledReason() === null
  return (
    <>
      {formatSource(origin)}
      {blocked === null && (
        <Button
          component={Link}
          to={address.changeStackSource(connectionId, stack)}
          size="compact-xs"
          ml={4}
          px={4}
          variant="subtle"
          aria-label="Change the repository, branch or path"
        >
          Change…
        </Button>
      )}
      {isWatchable(origin) && rule !== undefined && (
        <Switch
          size="xs"
          label="Auto-deploy this branch"
          title={blocked ?? rule?.problem?.text ?? autoDeployDescription}
          checked={rule?.on === true}
          disabled={busy || blocked !== null}
          onChange={(event) => set(event.currentTarget.checked)}
        />
      )}
      {rule?.on === true && host.state !== 'none' && <div>Runs on {rule.host ?? 'this computer'}</div>}
      {isWatchable(origin) && <HostNotice subject="rules" connectionId={connectionId} />}
      {rule?.on === true && hasWebhook && (
        <Button
          size="compact-xs"
          px={0}
          variant="subtle"
          onClick={() => openWebhook({ connectionId, repository: origin.url })}
        >
          Webhook…
        </Button>
      )}
    </>
  )
}

interface AutoDeployCheckboxProps {
  readonly checked: boolean
  readonly onChange: (checked: boolean) => void
}

/** Shown next to the Deploy button when the files come from Git. */
export const AutoDeployCheckbox = ({ checked, onChange }: AutoDeployCheckboxProps) => (
  <Checkbox
    label="Auto-deploy this branch"
    title={autoDeployDescription}
    checked={checked}
    onChange={(event) => onChange(event.currentTarget.checked)}
  />
)
