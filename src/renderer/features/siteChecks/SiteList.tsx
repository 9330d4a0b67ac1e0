// Shows monitored URLs as links, each with its status and response time.
import { Button } from '@mantine/core'
import { useState } from 'react'
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import type { Fact } from '#ui/page/SummaryBar.tsx'
import { StatusGlyph } from '#ui/status/StatusGlyph.tsx'
import { SiteLink } from './SiteLink.tsx'
import classes from './Sites.module.css'

const MAX_COLLAPSED_SITES = 3

export const siteStatus = ({ state, cause }: MonitoredSite) =>
  state === 'down' ? 'bad' : state !== 'up' ? 'idle' : cause === undefined ? 'ok' : 'warn'

export const siteFacts = (sites: readonly MonitoredSite[]): Fact[] =>
  sites.length === 0 ? [] : [{ label: 'Addresses', value: <SiteList sites={sites} /> }]

export function SiteList({ sites }: { readonly sites: readonly MonitoredSite[] }) {
  const [isExpanded, setExpanded] = useState(false)
  return (
    <>
      <ul className={classes.list} aria-label="Addresses">
        {(isExpanded ? sites : sites.slice(0, MAX_COLLAPSED_SITES)).map((site) => (
          <li key={`${site.serviceId} ${site.url}`} data-state={site.state}>
            <StatusGlyph status={siteStatus(site)} size={14} />
            {site.url !== '' && <SiteLink url={site.url} />}
            <span className={classes.note} title={site.hint || undefined}>
              {site.text}
              {site.responseMs !== undefined && ` · ${site.responseMs} ms`}
            </span>
          </li>
        ))}
      </ul>
      {sites.length > MAX_COLLAPSED_SITES && (
        <Button variant="subtle" size="xs" onClick={() => setExpanded(!isExpanded)}>
          {isExpanded ? 'Show fewer' : `Show ${sites.length - MAX_COLLAPSED_SITES} more`}
        </Button>
      )}
    </>
  )
}
