// Lists unfinished swarm setups, plus any finished setup that still stores its swarm's unlock key.
import { ActionIcon, Button, Tooltip } from '@mantine/core'
import { IconTrash } from '@tabler/icons-react'
import { queryOptions, useQuery, useQueryClient } from '@tanstack/react-query'
import { useState } from 'react'
import { Link } from 'react-router'
import type { Client } from '#shared/contract/index.ts'
import type { Consequence } from '#shared/state/operation.ts'
import type { SetupSummary } from '#shared/model/setup/setup.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { ConfirmDialog } from '#ui/dialog/ConfirmDialog.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatPlural } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { SimpleTable } from '#ui/table/SimpleTable.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import type { LabeledStatus } from '#ui/status/status.ts'
import { saveHostInput } from './hostInputStorage.ts'
import { useAsyncRequest } from './useAsyncRequest.ts'
import table from './SetupTable.module.css'

const stateLabels: Readonly<Record<SetupSummary['state'], LabeledStatus>> = {
  draft: { status: 'idle', word: 'Draft' },
  running: { status: 'busy', word: 'Running' },
  stopped: { status: 'hold', word: 'Stopped' },
  undone: { status: 'idle', word: 'Undone' },
  done: { status: 'done', word: 'Done, unlock key stored' },
}

const setupKeys = {
  list: ['setups'] as const,
}

const RUNNING_POLL_INTERVAL_MS = 3_000

export const setupsQuery = (client: Client) =>
  queryOptions({
    queryKey: setupKeys.list,
    queryFn: ({ signal }) => client.setup.list(undefined, { signal }),
    staleTime: 0,
    refetchInterval: ({ state }) =>
      state.data?.some((each) => each.state === 'running') === true ? RUNNING_POLL_INTERVAL_MS : false,
  })

export function SetupList() {
  const client = useClient()
  const setups = useQuery(setupsQuery(client))
  const [setupToDelete, setSetupToDelete] = useState<SetupSummary | null>(null)
  if (setups.isError)
    return (
      <ErrorNotice
        error={errorData(setups.error)}
        title="The setups could not be loaded."
        onRetry={() => void setups.refetch()}
      />
    )
  const setupList = setups.data ?? []
  if (setupList.length === 0) return null
  return (
    <Panel title="Setups" count={setupList.length} flush>
      <SimpleTable
        label="Setups"
        rows={setupList}
        rowId={(each) => each.id}
        overflow="nowrap"
        muted
        className={table.table}
        columns={[
          { isRowHeader: true, render: (each) => nameOf(each) },
          {
            render: (each) => (
              <StatusLabel status={stateLabels[each.state].status}>
                {stateLabels[each.state].word}
              </StatusLabel>
            ),
          },
          {
            render: (each) =>
              each.machines === 0 ? 'no servers yet' : formatPlural(each.machines, 'server'),
          },
          { render: (each) => <RelativeTime at={each.updatedAt} suffix="ago" /> },
          {
            render: (each) => (
              <div className={table.actions}>
                <Button
                  size="xs"
                  variant="default"
                  component={Link}
                  to={address.setup(each.id)}
                  aria-label={`${getButtonLabel(each)} ${nameOf(each)}`}
                >
                  {getButtonLabel(each)}
                </Button>
                {each.state !== 'running' && (
                  <Tooltip label="Delete setup">
                    <ActionIcon
                      size="xs"
                      aria-label={`Delete ${nameOf(each)}`}
                      onClick={() => setSetupToDelete(each)}
                    >
                      <IconTrash size={15} stroke={1.6} aria-hidden />
                    </ActionIcon>
                  </Tooltip>
                )}
              </div>
            ),
          },
        ]}
      />
      {setupToDelete !== null && (
        <DeleteDialog setup={setupToDelete} onClose={() => setSetupToDelete(null)} />
      )}
    </Panel>
  )
}

const nameOf = ({ kind, name }: SetupSummary): string => (kind === 'new' ? name : `servers for ${name}`)

const getButtonLabel = ({ state }: SetupSummary): string =>
  state === 'running' || state === 'done' ? 'Show' : 'Continue'

function getDeleteConsequences({ state, holdsKey }: SetupSummary): readonly Consequence[] {
  const key: Consequence = {
    tone: 'bad',
    text: 'The stored unlock key will be deleted.',
    detail: 'Save a copy of the key first. Without it, a manager will stay locked after a restart.',
  }
  if (state === 'done') return [key, { tone: 'ok', text: 'The swarm will not be changed.', detail: '' }]
  return [
    ...(holdsKey ? [key] : []),
    { tone: 'warn', text: 'The setup’s settings and passwords will be deleted.', detail: '' },
    state === 'stopped'
      ? {
          tone: 'bad',
          text: 'Changes already made to the servers will remain.',
          detail: 'To revert those changes, undo the setup first.',
        }
      : { tone: 'ok', text: 'The servers will not be changed.', detail: '' },
  ]
}

function DeleteDialog({ setup, onClose }: { readonly setup: SetupSummary; readonly onClose: () => void }) {
  const client = useClient()
  const queryClient = useQueryClient()
  const request = useAsyncRequest()
  const confirm = async () => {
    if (!(await request.run(() => client.setup.remove({ id: setup.id })))) return
    saveHostInput(setup.id, '')
    void queryClient.invalidateQueries({ queryKey: setupKeys.list })
    onClose()
  }
  return (
    <ConfirmDialog
      opened
      title={`Delete the setup for ${nameOf(setup)}?`}
      consequences={getDeleteConsequences(setup)}
      typedName={setup.holdsKey ? setup.name : null}
      confirm="Delete setup"
      destructive
      busy={request.busy}
      error={request.error}
      errorTitle="The setup could not be deleted."
      onConfirm={() => void confirm()}
      onClose={onClose}
    />
  )
}
