// Catalogues of templates: those that were added, what of them cannot be used and why, and one more by its Git address.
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

/** The last parts of its address, as in `Dokploy/templates`. */
export const catalogueName = (url: string): string =>
  url
    .replace(/\/+$|\.git$/g, '')
    .split(/[/:]/)
    .slice(-2)
    .join('/')

export const openCatalogues = (): void =>
  openDialog('Catalogues of templates', () => <CataloguesDialog />, 560)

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
        <ul aria-label="Catalogues">
          {catalogues.map((each) => (
            <CatalogueLine key={each.url} catalogue={each} blocked={blocked} />
          ))}
        </ul>
      )}
      <form noValidate aria-label="Add a catalogue" onSubmit={form.onSubmit(add)}>
        <p>
          A Git repository with templates in the form of Dokploy (a folder for each program) or Portainer
          (templates.json). Its authors decide what their templates run: read the plan before you deploy one.
        </p>
        <GitFields value={form.values} onChange={form.set} />
        {error !== null && <ErrorNotice error={error} />}
        {error?.code === 'git.loginNeeded' && (
          <RepositoryLogin url={form.values.url} onSaved={() => form.submit(add)} />
        )}
        <div className={classes.end}>
          <DisabledReason
            reason={blocked ?? (form.values.url.trim() === '' ? 'Enter the repository’s address' : null)}
          >
            <Button type="submit" loading={form.isPending}>
              Add catalogue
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
            {formatPlural(templates, 'template')}, read <RelativeTime at={readAt} suffix="ago" />
          </span>
        </div>
        <Tooltip label={blocked ?? 'Look for changes'}>
          <ActionIcon
            aria-label={`Look for changes of ${catalogueName(url)}`}
            loading={refresh.isPending}
            disabled={blocked !== null}
            onClick={() => refresh.mutate()}
          >
            <IconRefresh size={15} stroke={1.6} aria-hidden />
          </ActionIcon>
        </Tooltip>
        <Tooltip label={blocked ?? 'Remove. Stacks that were made from it stay.'}>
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
      {error !== null && <p data-bad>It could not be read again: {error}</p>}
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
