// Lists the addresses of apps and other services with their certificate status.
import { Button } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useState } from 'react'
import { Link } from 'react-router'
import type { App, SiteCheck } from '../../../shared/model/apps/app.ts'
import type { MonitoredSite } from '../../../shared/model/apps/site.ts'
import { address } from '../../api/pageUrls.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { useClusterSelect, useConnectionId } from '../../api/clusterHooks.ts'
import { siteQuery } from '../../api/queries.ts'
import { formatAge } from '../../ui/format.ts'
import { Panel } from '../../ui/page/Panel.tsx'
import { WhenLoaded } from '../../ui/page/WhenLoaded.tsx'
import { StatusGlyph } from '../../ui/status/StatusGlyph.tsx'
import { useNow } from '../../ui/useNow.ts'
import classes from './AppsPage.module.css'
import { siteStatus } from '../siteChecks/SiteList.tsx'
import { useSites, useSitesQuery } from '../siteChecks/useSites.ts'
import { SiteLink } from '../siteChecks/SiteLink.tsx'

const BATCH_SIZE = 10

function useSite(app: string, domain: string): SiteCheck | 'unknown' | undefined {
  const site = useQuery(siteQuery(useClient(), useConnectionId(), app, domain))
  return site.data ?? (site.error === null ? undefined : 'unknown')
}

/** Returns the certificate's renewal time (`renews in 31 d`), or an error message if the site check failed. */
const useCertificateLabel = (site: SiteCheck | 'unknown' | undefined): string => {
  const now = useNow()
  if (site === undefined) return 'checking'
  if (site === 'unknown') return 'not checked'
  if (site.status !== 'ok' || site.certificate === null) return site.text
  return `renews in ${formatAge(new Date(now).toISOString(), Date.parse(site.certificate.renewsAt))}`
}

const statusOf = (site: SiteCheck | 'unknown' | undefined) =>
  site === undefined || site === 'unknown' ? 'idle' : site.status

interface SiteProps {
  readonly app: string
  readonly domain: string
}

export function CertificateLine({ app, domain }: SiteProps) {
  const site = useSite(app, domain)
  const label = useCertificateLabel(site)
  const hint = typeof site === 'object' ? site.hint : ''
  return (
    <span data-status={statusOf(site)} title={hint || undefined}>
      {label}
    </span>
  )
}

export function AddressListPanel({ apps }: { readonly apps: readonly App[] }) {
  const [visibleCount, setVisibleCount] = useState(BATCH_SIZE)
  const services = useClusterSelect((state) => state.services)
  const sites = useSites(services)
  const query = useSitesQuery(services)
  return (
    <Panel title="Addresses and certificates" count={sites.length || undefined} flush={sites.length > 0}>
      {sites.length === 0 ? (
        <WhenLoaded query={query} subject="addresses">
          <p className={classes.faint}>
            No app has a domain yet. Apps without a domain use a published port.
          </p>
        </WhenLoaded>
      ) : (
        <ul className={classes.list} aria-label="Addresses and certificates">
          {sites.slice(0, visibleCount).map((site) => (
            <SiteItem
              key={`${site.serviceId} ${site.url}`}
              site={site}
              isApp={apps.some(({ serviceId }) => serviceId === site.serviceId)}
            />
          ))}
        </ul>
      )}
      {sites.length > visibleCount && (
        <Button
          variant="subtle"
          size="xs"
          fullWidth
          onClick={() => setVisibleCount(visibleCount + BATCH_SIZE)}
        >
          Show {Math.min(BATCH_SIZE, sites.length - visibleCount)} more
        </Button>
      )}
    </Panel>
  )
}

function SiteItem({ site, isApp }: { readonly site: MonitoredSite; readonly isApp: boolean }) {
  const connectionId = useConnectionId()
  const status = siteStatus(site)
  const label = useCertificateLabel({ ...site, status: status === 'idle' ? 'warn' : status })
  return (
    <li>
      <StatusGlyph status={status} size={14} />
      <div>
        {site.url !== '' && <SiteLink url={site.url} />}
        <div className={classes.second}>
          <Link to={(isApp ? address.app : address.service)(connectionId, site.service)} className="quiet">
            {site.service}
          </Link>
        </div>
      </div>
      <span className={classes.second} data-status={status} title={site.hint || undefined}>
        {label}
      </span>
    </li>
  )
}
