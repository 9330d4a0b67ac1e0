// Lists template catalogs, reports templates that cannot be used, and lets the user add a catalog by Git URL.
import { ActionIcon, Button, Tooltip } from '@mantine/core'
import { IconRefresh, IconTrash } from '@tabler/icons-react'
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import type { Catalog } from '#shared/model/apps/template.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { keys, templatesQuery } from '#api/queries.ts'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { useFormState } from '#ui/form/useFormState.ts'
import { validIf } from '#ui/form/validation.ts'
import { formatPlural } from '#ui/format.ts'
import { GitFields } from '#ui/form/GitFields.tsx'
import { confirmRemoval } from '#ui/dialog/ConfirmRemoval.tsx'
import { openDialog } from '#ui/dialog/openDialog.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { useGlobalRoleBlock } from '../../actions/useDisabledReason.ts'
import { GitCredentialsForm } from '../../apps/GitCredentialsForm.tsx'
import { notifyError } from '#ui/notice/notifyError.ts'
import classes from './Templates.module.css'

/** Returns the last two segments of the URL, such as `Dokploy/templates`. */
export const getCatalogName = (url: string): string =>
  url
    .replace(/\/+$|\.git$/g, '')
    .split(/[/:]/)
    .slice(-2)
    .join('/')

export const openCatalogs = (connectionId: string): void =>
  openDialog('Template catalogs', () => <CatalogsDialog connectionId={connectionId} />, 560)

const emptyLocation = { url: '', ref: '', path: '' }

function CatalogsDialog({ connectionId }: { readonly connectionId: string }) {
  const client = useClient()
  const queryClient = useQueryClient()
  const disabledReason = useGlobalRoleBlock()
  const { data } = useQuery(templatesQuery(client, connectionId))
  const form = useFormState({
    initial: emptyLocation,
    validate: (location) => validIf(location.url.trim() !== '' && disabledReason === null, location),
  })
  const add = async (location: typeof emptyLocation) => {
    await client.templates.addCatalogue(location)
    form.set(emptyLocation)
    await queryClient.invalidateQueries({ queryKey: keys.templates })
  }
  const catalogs = data?.catalogues ?? []
  const error = form.failure
  return (
    <div className={classes.catalogues}>
      {catalogs.length > 0 && (
        <ul aria-label="Catalogs">
          {catalogs.map((each) => (
            <CatalogRow key={each.url} catalog={each} blocked={disabledReason} />
          ))}
        </ul>
      )}
      <form noValidate aria-label="Add a catalog" onSubmit={form.onSubmit(add)}>
        <p>
          A catalog is a Git repository of templates in Dokploy format (one folder per app) or Portainer
          format (templates.json). Its authors control what the templates run, so review the plan before you
          deploy.
        </p>
        <GitFields value={form.values} onChange={form.set} />
        {error !== null && <ErrorNotice error={error} />}
        {error?.code === 'git.loginNeeded' && (
          <GitCredentialsForm url={form.values.url} onSaved={() => form.submit(add)} />
        )}
        <div className={classes.end}>
          <DisabledReason
            reason={disabledReason ?? (form.values.url.trim() === '' ? 'Enter the repository URL' : null)}
          >
            <Button type="submit" loading={form.isPending}>
              Add catalog
            </Button>
          </DisabledReason>
        </div>
      </form>
    </div>
  )
}

interface CatalogRowProps {
  readonly catalog: Catalog
  readonly blocked: string | null
}

function CatalogRow({ catalog, blocked: disabledReason }: CatalogRowProps) {
  const { url, templates, leftOut, readAt, error } = catalog
  const client = useClient()
  const queryClient = useQueryClient()
  const reload = () => queryClient.invalidateQueries({ queryKey: keys.templates })
  const refresh = useMutation({
    mutationFn: () => client.templates.refreshCatalogue({ url }),
    onError: notifyError,
    onSettled: reload,
  })
  const openRemoval = () =>
    confirmRemoval(`Remove ${getCatalogName(url)}?`, {
      intro: 'Its templates will no longer be offered. Stacks created from them are not affected.',
      confirm: 'Remove catalog',
      remove: () => client.templates.removeCatalogue({ url }).then(reload),
    })
  return (
    <li>
      <div className={classes.catalogue}>
        <div>
          <b title={url}>{getCatalogName(url)}</b>
          <span>
            {formatPlural(templates, 'template')}, fetched <RelativeTime at={readAt} suffix="ago" />
          </span>
        </div>
        <Tooltip label={disabledReason ?? 'Check for updates'}>
          <ActionIcon
            aria-label={`Check ${getCatalogName(url)} for updates`}
            loading={refresh.isPending}
            disabled={disabledReason !== null}
            onClick={() => refresh.mutate()}
          >
            <IconRefresh size={15} stroke={1.6} aria-hidden />
          </ActionIcon>
        </Tooltip>
        <Tooltip label={disabledReason ?? 'Remove…'}>
          <ActionIcon
            aria-label={`Remove ${getCatalogName(url)}`}
            disabled={disabledReason !== null}
            onClick={openRemoval}
          >
            <IconTrash size={15} stroke={1.6} aria-hidden />
          </ActionIcon>
        </Tooltip>
      </div>
      {error !== null && <p data-bad>The catalog could not be refreshed: {error}</p>}
      {leftOut.length > 0 && (
        <details>
          <summary>{formatPlural(leftOut.length, 'entry', 'entries')} cannot be used</summary>
          <ul>
            {leftOut.map(({ id, reason }) => (
              <li key={id}>
                <b>{id}</b> {reason}
              </li>
            ))}
          </ul>
        </details>
      )}
    </li>
  )
}
