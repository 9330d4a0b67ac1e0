// Shows when an app's certificate is renewed, or why its site check failed.
import { useQuery } from '@tanstack/react-query'
import { useClient } from '#api/ApiProvider.tsx'
import { useConnectionId } from '#api/clusterHooks.ts'
import { siteQuery } from '#api/queries.ts'
import { formatAge } from '#ui/format.ts'
import { useNow } from '#ui/useNow.ts'

export function CertificateLine({ app, domain }: { readonly app: string; readonly domain: string }) {
  const { data: site, error } = useQuery(siteQuery(useClient(), useConnectionId(), app, domain))
  const now = useNow()
  if (site === undefined) return <span data-status="idle">{error === null ? 'checking' : 'not checked'}</span>
  return (
    <span data-status={site.status} title={site.hint || undefined}>
      {site.status !== 'ok' || site.certificate === null
        ? site.text
        : `renews in ${formatAge(new Date(now).toISOString(), Date.parse(site.certificate.renewsAt))}`}
    </span>
  )
}
