// Dialog for creating a preview environment for a branch or pull request.
import { Select } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'
import type { ActionInput } from '#shared/actions/index.ts'
import type { App } from '#shared/model/apps/app.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { errorData } from '#api/keepStreamOpen.ts'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { openDialog, type DialogControl } from '#ui/dialog/openDialog.tsx'
import { ActionForm } from '../../actions/ActionForm.tsx'
import classes from '../Apps.module.css'
import { formatSource } from '../appDisplay.ts'
import { GitCredentialsForm } from '../GitCredentialsForm.tsx'

interface NewPreviewProps {
  readonly connectionId: string
  readonly app: App
}

export const openNewPreview = (props: NewPreviewProps): void =>
  openDialog(
    `Preview a branch of ${props.app.name}`,
    (control) => <NewPreviewDialog {...props} control={control} />,
    560,
  )

function NewPreviewDialog({
  connectionId,
  app,
  control,
}: NewPreviewProps & { readonly control: DialogControl }) {
  const client = useClient()
  const suggestions = useQuery({
    queryKey: ['previewOffers', connectionId, app.name],
    queryFn: ({ signal }) => client.previews.offers({ connectionId, app: app.name }, { signal }),
    retry: false,
    gcTime: 0,
    // Do not refetch. Selecting a pull request from a fork approves one specific commit, and a refetch could
    // replace it with a newer commit that the user has not reviewed.
    staleTime: Infinity,
  })
  const form = useFormState<{ selectedValue: string | null }>({ initial: { selectedValue: null } })
  const { selectedValue } = form.values
  const groups = useMemo(() => {
    const { branches = [], pullRequests = [] } = suggestions.data ?? {}
    const action = { kind: 'app.preview', app: app.name } as const
    return [
      {
        group: 'Pull requests',
        items: pullRequests.map(({ number, title, by, isFork, commit }) => ({
          // The value contains a space, which no branch name can, so it never collides with a branch in this
          // list.
          value: `pull ${number}`,
          label: `#${number} ${title} (${by}${isFork ? ', from a fork' : ''})`,
          input: { ...action, pullRequest: number, ...(isFork && { commit }) },
        })),
      },
      {
        group: 'Branches',
        items: branches.map((branch) => ({ value: branch, label: branch, input: { ...action, branch } })),
      },
    ]
  }, [suggestions.data, app.name])
  const actions = useMemo(
    () =>
      groups
        .flatMap<{ value: string; input: ActionInput }>(({ items }) => items)
        .flatMap(({ value, input }) => (value === selectedValue ? [input] : [])),
    [groups, selectedValue],
  )
  const loadError = suggestions.error === null || suggestions.isFetching ? null : errorData(suggestions.error)
  const isEmpty = suggestions.data !== undefined && groups.every(({ items }) => items.length === 0)
  const retry = () => void suggestions.refetch()
  return (
    <ActionForm
      connectionId={connectionId}
      actions={actions}
      onClose={control.close}
      confirm="Create preview"
      onRecheck={retry}
    >
      <Select
        label="Branch or pull request"
        description={formatSource({ ...app.source, ref: '' })}
        placeholder={
          suggestions.isFetching
            ? 'Reading the repository'
            : isEmpty
              ? 'Push another branch first'
              : 'Type to search'
        }
        data={groups.map(({ group, items }) => ({
          group,
          items: items.map(({ value, label }) => ({ value, label })),
        }))}
        {...form.field('selectedValue')}
        selectFirstOptionOnChange
        nothingFoundMessage={
          suggestions.data === undefined ? undefined : 'No such branch or open pull request'
        }
        limit={200}
        searchable
        data-autofocus
      />
      {suggestions.data?.problem && <p className={classes.faint}>{suggestions.data.problem}</p>}
      {loadError !== null && <ErrorNotice error={loadError} onRetry={retry} />}
      {loadError?.code === 'git.loginNeeded' && <GitCredentialsForm url={app.source.url} onSaved={retry} />}
    </ActionForm>
  )
}
