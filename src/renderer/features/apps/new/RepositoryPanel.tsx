// The repository fields, which are the only required input for a new app.
import { Autocomplete, Button, Loader, TextInput } from '@mantine/core'
import { useMutation, useQuery, useQueryClient } from '@tanstack/react-query'
import { Link, useSearchParams } from 'react-router'
import type { AppSource } from '#shared/model/apps/app.ts'
import { address } from '#api/pageUrls.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { errorData } from '#api/keepStreamOpen.ts'
import { gitLoginsQuery, keys } from '#api/queries.ts'
import { AttentionNotice } from '#ui/notice/AttentionNotice.tsx'
import { ErrorNotice } from '#ui/notice/ErrorNotice.tsx'
import { formatBytes, formatPlural } from '#ui/format.ts'
import { PathInput } from '#ui/form/PathInput.tsx'
import { RelativeTime } from '#ui/RelativeTime.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { useSecretStorageNote } from '../../connections/secretStorageNote.ts'
import { GitCredentialsForm } from '../GitCredentialsForm.tsx'
import classes from './NewApp.module.css'
import { extractCredentials, type UrlCredentials } from './newAppForm.ts'
import type { Repository } from './useRepository.ts'
import { monoText } from '#ui/form/inputProps.ts'

export interface RepositoryPanelProps {
  readonly source: AppSource
  readonly onChange: (changes: Partial<AppSource>) => void
  readonly repository: Repository
}

export function RepositoryPanel({ source, onChange, repository }: RepositoryPanelProps) {
  const { refs, isReading, error, read } = repository
  const connectionId = useConnectionId()
  const [search] = useSearchParams()
  const compose = error === null ? repository.found?.compose : error.details?.['compose']
  const url = source.url.trim()
  const credentials = extractCredentials(url)
  const branches = refs?.branches ?? []
  const knownRefs = new Set([...branches, ...(refs?.tags ?? [])])
  return (
    <section className={classes.repository} aria-label="Repository">
      <div
        className={classes.place}
        onKeyDown={(event) => {
          if (event.key === 'Enter' && url !== '' && credentials === null && !isReading) read()
        }}
      >
        <PathInput
          kind="folder"
          classNames={monoText.classNames}
          label="Repository"
          placeholder="https://github.com/example/shop.git"
          value={source.url}
          onChange={(url) => onChange({ url })}
          data-autofocus
          autoFocus
        />
        <Autocomplete
          {...monoText}
          label="Branch or tag"
          placeholder={refs?.head || 'default branch'}
          data={[
            { group: 'Branches', items: [...branches] },
            { group: 'Tags', items: (refs?.tags ?? []).filter((tag) => !branches.includes(tag)) },
          ].filter(({ items }) => items.length > 0)}
          // The dropdown normally filters its options by the input text. Turn the filter off once a branch or
          // tag is selected, because it would hide all other options.
          {...(knownRefs.has(source.ref) ? { filter: ({ options }) => options } : {})}
          limit={200}
          value={source.ref}
          onChange={(ref) => onChange({ ref })}
          disabled={refs?.branches.length === 0}
        />
        <TextInput
          {...monoText}
          label="Folder"
          placeholder="/"
          value={source.path}
          onChange={(event) => onChange({ path: event.currentTarget.value.replace(/^\/+/, '') })}
        />
      </div>
      {credentials === null ? (
        <RepositoryStatus {...{ source, repository }} />
      ) : (
        <UrlCredentialsNotice login={credentials} onSaved={() => onChange({ url: credentials.url })} />
      )}
      {typeof compose === 'string' && !isReading && (
        <AttentionNotice
          tone="hold"
          title={`This folder has a Compose project (${compose})`}
          actions={
            <Button
              variant="default"
              component={Link}
              to={address.stackFromAppDraft(connectionId, search.get('again') ?? '')}
              size="xs"
            >
              Deploy the project instead
            </Button>
          }
        >
          An app is a single service
          {error === null ? ', so it ignores that file.' : '. To deploy one, enter its folder above.'}
        </AttentionNotice>
      )}
      {error?.code === 'git.loginNeeded' && <GitCredentialsForm url={source.url} onSaved={read} />}
    </section>
  )
}

interface UrlCredentialsNoticeProps {
  readonly login: UrlCredentials
  readonly onSaved: () => void
}

function UrlCredentialsNotice({ login: credentials, onSaved }: UrlCredentialsNoticeProps) {
  const storageNote = useSecretStorageNote()
  const client = useClient()
  const cache = useQueryClient()
  const save = useMutation({
    mutationFn: () => client.apps.saveLogin(credentials),
    onSuccess: () => cache.invalidateQueries({ queryKey: keys.gitLogins }),
  })
  return (
    <AttentionNotice
      tone="warn"
      title="The password in this URL would be visible to anyone who can view the app’s service"
      actions={
        <Button
          variant="default"
          size="xs"
          loading={save.isPending}
          onClick={() => save.mutate(undefined, { onSuccess: onSaved })}
        >
          Save as credentials
        </Button>
      }
    >
      Saved credentials are used for all repositories on that server and are never sent to the swarm.{' '}
      {storageNote}
      {save.error !== null && <ErrorNotice error={errorData(save.error)} />}
    </AttentionNotice>
  )
}

function RepositoryStatus({ source, repository }: Omit<RepositoryPanelProps, 'onChange'>) {
  const { found, refs, isCurrent, isReading, error, read, stop } = repository
  const isFolder = refs?.branches.length === 0
  const server = URL.parse(source.url)?.origin
  const credentials = useQuery(gitLoginsQuery(useClient())).data?.find((each) => each.server === server)
  if (isReading)
    return (
      <p className={classes.standing} role="status">
        <Loader size={13} aria-hidden /> Reading the repository
        <Button size="compact-xs" variant="subtle" onClick={stop}>
          Stop
        </Button>
      </p>
    )
  if (error?.details?.['compose'] !== undefined) return null
  if (error !== null) return <ErrorNotice error={error} onRetry={read} />
  if (found === null || !isCurrent)
    return (
      <p className={classes.standing}>
        {source.url.trim() === '' ? (
          'Enter an HTTPS or SSH URL, or a folder on the computer that runs Swarmdeck. The other fields are filled in automatically.'
        ) : (
          <Button size="xs" variant="default" onClick={read}>
            Read repository
          </Button>
        )}
      </p>
    )
  return (
    <p className={classes.standing}>
      <StatusGlyph status="ok" size={14} />
      <span>
        {isFolder ? (
          'This folder is not a Git repository, so its current files are used.'
        ) : (
          <>
            Commit <code>{found.commit.slice(0, 7)}</code> “{found.subject}” by {found.by},{' '}
            <RelativeTime at={found.at} suffix="ago" />.
          </>
        )}{' '}
        {formatPlural(found.files, 'file')}, {formatBytes(found.bytes)}.
        {credentials !== undefined &&
          ` Accessed using the credentials saved for ${new URL(credentials.server).host}.`}
      </span>
      <Button size="compact-xs" variant="subtle" onClick={read}>
        Read again
      </Button>
    </p>
  )
}
