// Lists template catalogs and their unusable entries, and adds new catalogs by Git URL.
import { ActionIcon, Button, Tooltip } from '@mantine/core'
import { IconRefresh, IconTrash } from '@tabler/icons-react'
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import type { Catalogue } from '../../../../shared/model/template.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { keys, templatesQuery } from '../../../api/queries.ts'
import { DisabledReason } from '../../../ui/DisabledReason.tsx'
import { ErrorNotice } from '../../../ui/ErrorNotice.tsx'
import { useFormState } from '../../../ui/form/useFormState.ts'
import { validIf } from '../../../ui/form/validation.ts'
import { formatPlural } from '../../../ui/format.ts'
import { GitFields } from '../../../ui/GitFields.tsx'
import { openDialog } from '../../../ui/openDialog.tsx'
import { RelativeTime } from '../../../ui/RelativeTime.tsx'
import { useProgramBlock } from '../../actions/useBlocked.ts'
import { RepositoryLogin } from '../../apps/RepositoryLogin.tsx'
import { tellFailure } from '../../connections/tellFailure.ts'
import classes from './Templates.module.css'

/** Returns the last two segments of the URL, such as `Dokploy/templates`. */
export const catalogueName = (url: string): string =>
  url
    .replace(/\/+$|\.git$/g, '')
    .split(/[/:]/)
    .slice(-2)
    .join('/')

export const openCatalogues = (): void => openDialog('Template catalogs', () => <CataloguesDialog />, 560)

const nothing = { url: '', ref: '', path: '' }

function CataloguesDialog() {
  const client = useClient()
  const cache = useQueryClient()
  const blocked = useProgramBlock()
  const { data } = useQuery(templatesQuery(client))
  const form = useFormState({
    initial: nothing,
    validate: (location) => validIf(location.url.trim() !== '' && blocked === null, location),
  })
  const add = async (location: typeof nothing) => {
    await client.templates.addCatalogue(location)
    form.set(nothing)
    await cache.invalidateQueries({ queryKey: keys.templates })
  }
  const catalogues = data?.catalogues ?? []
  const error = form.failure
  return (
    <div className={classes.catalogues}>
      {catalogues.length > 0 && (
        <ul aria-label="Catalogs">
          {catalogues.map((each) => (
            <CatalogueLine key={each.url} catalogue={each} blocked={blocked} />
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
          <RepositoryLogin url={form.values.url} onSaved={() => form.submit(add)} />
        )}
        <div className={classes.end}>
          <DisabledReason
            reason={blocked ?? (form.values.url.trim() === '' ? 'Enter the repository URL' : null)}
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

interface CatalogueLineProps {
  readonly catalogue: Catalogue
  readonly blocked: string | null
}

function CatalogueLine({ catalogue, blocked }: CatalogueLineProps) {
  const { url, templates, leftOut, readAt, error } = catalogue
  const client = useClient()
  const cache = useQueryClient()
  const settle = {
    onError: tellFailure,
    onSettled: () => cache.invalidateQueries({ queryKey: keys.templates }),
  }
  const refresh = useMutation({ mutationFn: () => client.templates.refreshCatalogue({ url }), ...settle })
  const remove = useMutation({ mutationFn: () => client.templates.removeCatalogue({ url }), ...settle })
  return (
    <li>
      <div className={classes.catalogue}>
        <div>
          <b title={url}>{catalogueName(url)}</b>
          <span>
            {formatPlural(templates, 'template')}, fetched <RelativeTime at={readAt} suffix="ago" />
          </span>
        </div>
        <Tooltip label={blocked ?? 'Check for updates'}>
          <ActionIcon
            aria-label={`Check ${catalogueName(url)} for updates`}
            loading={refresh.isPending}
            disabled={blocked !== null}
            onClick={() => refresh.mutate()}
          >
            <IconRefresh size={15} stroke={1.6} aria-hidden />
          </ActionIcon>
        </Tooltip>
        <Tooltip label={blocked ?? 'Remove the catalog. Stacks created from it are not affected.'}>
          <ActionIcon
            aria-label={`Remove ${catalogueName(url)}`}
            loading={remove.isPending}
            disabled={blocked !== null}
            onClick={() => remove.mutate()}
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
