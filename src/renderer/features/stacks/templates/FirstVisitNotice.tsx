// Explains who can access an app that is deployed from a template, and what to do on the first visit.
// The notice appears in the template form, after the deploy, and on the stack page.
import { Button } from '@mantine/core'
import { useLocalStorage } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'
import type { FirstVisit, StackFirstVisit } from '#shared/model/apps/template.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useClusterSelect, useOperations } from '#api/clusterHooks.ts'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import classes from './Templates.module.css'

const ACCESS_TITLES: Readonly<Record<FirstVisit['access'], string>> = {
  login: 'Protected by a password',
  firstVisitor: 'Unprotected until set up: the first visitor will become the admin',
  defaultLogin: 'Unprotected until you change the default password',
  open: 'Open to anyone who can reach it',
  website: 'Public website',
  none: 'Not reachable from outside',
  unknown: 'May be open to anyone who can reach it',
}

interface FirstVisitNoteProps {
  readonly firstVisit: FirstVisit
  readonly children?: ReactNode
}

export function FirstVisitNote({ firstVisit: { access, note }, children }: FirstVisitNoteProps) {
  const isOpen = access !== 'login' && access !== 'website' && access !== 'none'
  return (
    <div
      className={classes.firstVisit}
      data-open={isOpen || undefined}
      role="note"
      aria-label="Setup instructions"
    >
      <StatusGlyph status={isOpen ? 'warn' : 'ok'} size={14} />
      <div>
        <strong>{ACCESS_TITLES[access]}</strong>
        <p>{note}</p>
        {children}
      </div>
    </div>
  )
}

export interface FirstVisitNoticeProps {
  readonly connectionId: string
  readonly stack: string
  /** If true, the user can hide the note. The app's URLs stay visible. */
  readonly collapsible?: boolean
}

/** Renders nothing if the stack was not created from a template. */
export function FirstVisitNotice({ connectionId, stack, collapsible = false }: FirstVisitNoticeProps) {
  const client = useClient()
  const finishedDeploys = useOperations().filter(
    ({ target, state }) => target.name === stack && state !== 'running',
  ).length
  // The app's URLs depend on its services. Include the services' state in the query key, so that the URLs are
  // refetched when a service changes.
  const services = useClusterSelect((cluster) => cluster.services).filter((each) => each.stack === stack)
  const serviceStates = services.map(({ updatedAt, running }) => `${updatedAt} ${running}`).join()
  const { data } = useQuery({
    queryKey: ['c', connectionId, 'firstVisit', stack, finishedDeploys, serviceStates],
    queryFn: ({ signal }) => client.templates.firstVisit({ connectionId, stack }, { signal }),
    placeholderData: (previous, query) =>
      query?.queryKey[1] === connectionId && query.queryKey[3] === stack ? previous : undefined,
    retry: false,
  })
  // The hidden state is tied to a service ID. A recreated stack has new service IDs, so its notice appears
  // again.
  const [hiddenFor, setHiddenFor] = useLocalStorage({
    key: `swarmdeck.firstVisitHidden.${connectionId}.${stack}`,
    defaultValue: '',
    getInitialValueInEffect: false,
  })
  if (!data || services.length === 0) return null
  const hasInstructions = data.access !== 'website'
  const isHidden =
    !hasInstructions || (collapsible && services.some(({ id }) => hiddenFor === `${id} ${data.access}`))
  const addressRow = (
    <div className={classes.addresses}>
      <Addresses urls={data.urls} />
      {collapsible && hasInstructions && (
        <Button
          size="compact-xs"
          variant="default"
          onClick={() => setHiddenFor(isHidden ? '' : `${services[0]?.id} ${data.access}`)}
        >
          {isHidden ? 'Show setup instructions' : 'Hide instructions'}
        </Button>
      )}
    </div>
  )
  return (
    <div className={classes.stackNote}>
      {isHidden ? addressRow : <FirstVisitNote firstVisit={data}>{addressRow}</FirstVisitNote>}
    </div>
  )
}

function Addresses({ urls }: Pick<StackFirstVisit, 'urls'>) {
  // The demo's URLs are not real, so they are not rendered as links.
  const isDemo = useClusterSelect((cluster) => cluster.connection.demo)
  return urls.map((url) =>
    isDemo ? (
      <span key={url}>{url}</span>
    ) : (
      <a key={url} href={url} target="_blank" rel="noreferrer">
        {url}
      </a>
    ),
  )
}
