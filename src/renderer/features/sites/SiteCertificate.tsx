// Shows the certificate that a site served at its last check.
import { Button, Group, Text } from '@mantine/core'
import type { MonitoredSite } from '#shared/model/apps/site.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { useClusterSelect, useConnectionId } from '#api/clusterHooks.ts'
import { Dash } from '#ui/Dash.tsx'
import { DisabledReason } from '#ui/DisabledReason.tsx'
import { formatExact, formatPlural } from '#ui/format.ts'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import { useNow } from '#ui/useNow.ts'
import { useDisabledReason } from '../actions/useDisabledReason.ts'
import { openRenew } from '../secrets/openDialogs.tsx'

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
    <Group gap="xs" wrap="nowrap" justify="space-between" w="100%">
      <Text span inherit truncate title={details.filter(Boolean).join('\n')}>
        {days < 0 || expiresSoon === true || site.cause === 'certificate' ? (
          <StatusLabel status={days < 0 ? 'bad' : 'warn'}>{label}</StatusLabel>
        ) : (
          label
        )}
      </Text>
      {fingerprint && !staging && <RenewButton site={site} fingerprint={fingerprint} />}
    </Group>
  )
}

function RenewButton({ site, fingerprint }: { readonly site: MonitoredSite; readonly fingerprint: string }) {
  const connectionId = useConnectionId()
  const reason = useDisabledReason('cluster')
  const server = useClusterSelect(({ services }) =>
    services.find(({ id }) => id === (site.proxyId ?? site.serviceId)),
  )
  const labels = useClusterSelect(({ services }) => services.find(({ id }) => id === site.serviceId)?.labels)
  const hasResolver =
    server?.traefik?.hasDefaultResolver === true ||
    Object.keys(labels ?? {}).some((key) => /\.tls\.certresolver$/i.test(key))
  // A site with a resolver may still serve the user's own certificate.
  if (server === undefined || (hasResolver && /^Let.s Encrypt/.test(site.certificate?.issuer ?? '')))
    return null
  return (
    <DisabledReason reason={reason}>
      <Button
        size="compact-xs"
        variant="default"
        flex="none"
        onClick={() => openRenew({ connectionId, service: server.name, fingerprint })}
      >
        Renew…
      </Button>
    </DisabledReason>
  )
}
