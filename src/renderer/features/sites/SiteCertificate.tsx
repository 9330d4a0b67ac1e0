// Shows the certificate that a site served at its last check.
import type { MonitoredSite } from '../../../shared/model/apps/site.ts'
import { DAY_MS } from '../../../shared/util/unitSizes.ts'
import { Dash } from '../../ui/Dash.tsx'
import { formatExact, formatPlural } from '../../ui/format.ts'
import { StatusLabel } from '../../ui/status/StatusLabel.tsx'
import { useNow } from '../../ui/useNow.ts'

export function SiteCertificate({ site }: { readonly site: MonitoredSite }) {
  const now = useNow()
  if (site.certificate === null)
    return <Dash label={site.url.startsWith('http:') ? 'no HTTPS' : 'no certificate seen'} />
  const { issuer, staging, validTo, expiresSoon, names = [], fingerprint } = site.certificate
  const host = URL.parse(site.url)?.hostname ?? ''
  const wildcard = names.find((name) => name === host.replace(/^[^.]+/, '*'))
  const days = Math.floor((Date.parse(validTo) - now) / DAY_MS)
  const timeLeft = days < 0 ? 'expired' : days === 0 ? 'less than a day' : formatPlural(days, 'day')
  const label = `${wildcard ?? issuer}${staging ? ' (staging)' : ''}, ${timeLeft}`
  const details = [
    names.join(', '),
    `Issued by ${issuer}`,
    `Valid until ${formatExact(validTo)}`,
    fingerprint,
  ]
  return (
    <span title={details.filter(Boolean).join('\n')}>
      {days < 0 || expiresSoon === true || site.cause === 'certificate' ? (
        <StatusLabel status={days < 0 ? 'bad' : 'warn'}>{label}</StatusLabel>
      ) : (
        label
      )}
    </span>
  )
}
