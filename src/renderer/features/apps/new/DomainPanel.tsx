// The form section for a new app's domain or published port. It also checks the DNS record and whether
// Traefik is installed.
import { NumberInput, Select, Switch, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { domainName, type ProxySettings } from '#shared/model/apps/proxy.ts'
import type { Service } from '#shared/model/swarm/service.ts'
import { readProxySettings } from '#shared/network/proxyService.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { useCluster } from '#api/clusterHooks.ts'
import { CopyButton } from '#ui/CopyButton.tsx'
import type { FieldErrors } from '#ui/form/validation.ts'
import { formatList } from '#ui/format.ts'
import { Panel } from '#ui/page/Panel.tsx'
import { StatusLabel } from '#ui/status/StatusLabel.tsx'
import classes from './NewApp.module.css'
import type { Edits } from './newAppForm.ts'
import { pickReachableAddress } from '#shared/network/reachableAddress.ts'
import { monoText } from '#ui/form/inputProps.ts'

export interface DomainPanelProps {
  readonly domain: string
  /** The swarm's Traefik service, or undefined if Traefik is not installed. */
  readonly traefik: Service | undefined
  /** The settings to use if Traefik has to be set up. */
  readonly proxy: ProxySettings
  readonly edits: Edits
  readonly errors: FieldErrors
  readonly onChange: (changes: Partial<Edits>) => void
}

export function DomainPanel({ domain, traefik, proxy, edits, errors, onChange }: DomainPanelProps) {
  const { nodes } = useCluster()
  const settings = traefik === undefined ? proxy : readProxySettings(traefik.labels)
  const managers = nodes.filter(({ role }) => role === 'manager').map(({ hostname }) => hostname)
  return (
    <Panel title="Address">
      <div className={classes.fields}>
        <div className={classes.domain}>
          <TextInput
            {...monoText}
            label="Domain"
            placeholder="none (use a published port)"
            value={domain}
            onChange={(event) => onChange({ domain: event.currentTarget.value.trim().toLowerCase() })}
            error={errors['address']}
          />
          <TextInput
            {...monoText}
            label="Path"
            placeholder="/"
            value={edits.path ?? ''}
            disabled={domain === ''}
            onChange={(event) => onChange({ path: event.currentTarget.value })}
          />
        </div>
        {domain === '' ? (
          <NumberInput
            label="Published port"
            description="The app is reachable on this port of every node."
            placeholder="automatic"
            value={edits.publishedPort ?? ''}
            onChange={(publishedPort) => onChange({ publishedPort })}
            error={errors['publishedPort']}
            min={1}
            max={65_535}
            allowDecimal={false}
          />
        ) : (
          <div className={classes.checks} aria-live="polite">
            <DnsStatus domain={domain} entry={settings?.node ?? null} />
            {traefik === undefined ? (
              <StatusLabel status="warn">
                The Traefik reverse proxy will be set up first to route this domain
              </StatusLabel>
            ) : (
              <StatusLabel status="ok">{traefik.name} routes the domain</StatusLabel>
            )}
            {settings !== null && (
              <StatusLabel status={settings.staging ? 'warn' : 'ok'}>
                {settings.staging
                  ? 'HTTPS with a staging certificate, which browsers do not trust'
                  : 'HTTPS with a certificate from Let’s Encrypt'}
              </StatusLabel>
            )}
          </div>
        )}
        {domain !== '' && traefik === undefined && (
          <div className={classes.pair}>
            <TextInput
              label="Email for Let’s Encrypt"
              type="email"
              placeholder="ops@example.com"
              value={proxy.email}
              onChange={(event) => onChange({ proxy: { ...edits.proxy, email: event.currentTarget.value } })}
              autoComplete="off"
            />
            <Select
              label="Node for Traefik"
              data={managers}
              value={proxy.node}
              onChange={(node) => onChange({ proxy: { ...edits.proxy, node: node ?? '' } })}
              allowDeselect={false}
            />
            <Switch
              label="Staging certificate"
              description="For testing only: browsers do not trust staging certificates. Turn this on to check your setup without reaching the Let’s Encrypt rate limits."
              checked={proxy.staging}
              onChange={(event) =>
                onChange({ proxy: { ...edits.proxy, staging: event.currentTarget.checked } })
              }
              className={classes.wide ?? ''}
            />
          </div>
        )}
      </div>
    </Panel>
  )
}

/**
 * Shows whether the domain resolves to the swarm and, if it does not, which DNS record to create.
 * @param entry The hostname of the node that accepts HTTP requests, or null if every node accepts them.
 */
export function DnsStatus({ domain, entry }: { readonly domain: string; readonly entry: string | null }) {
  const { connection, nodes, services } = useCluster()
  const hasDnsChallenge = services.some(({ traefik }) => traefik?.dnsProvider !== undefined)
  const client = useClient()
  const [debouncedDomain] = useDebouncedValue(domain, 500)
  const isDomain = debouncedDomain === domain && domain !== '' && domainName.safeParse(domain).success
  const dns = useQuery({
    queryKey: ['dns', connection.id, debouncedDomain],
    queryFn: ({ signal }) =>
      client.apps.dns({ connectionId: connection.id, domain: debouncedDomain }, { signal }),
    enabled: isDomain,
    // Poll, so that the status updates after the user creates the DNS record.
    refetchInterval: 15_000,
    retry: false,
  }).data
  if (!isDomain || dns === undefined) return null
  const matchingNodes = nodes.filter(
    ({ address, access, hostname }) =>
      dns.addresses.some((each) => each === address || each === access?.address) &&
      (entry === null || hostname === entry),
  )
  if (matchingNodes.length > 0)
    return (
      <StatusLabel status="ok">
        DNS points to{' '}
        {matchingNodes.length > 3
          ? `${matchingNodes.length} nodes`
          : formatList(matchingNodes.map(({ hostname }) => hostname))}
      </StatusLabel>
    )
  const target = pickReachableAddress(
    nodes,
    ({ hostname }) => entry === null || hostname === entry,
    entry === null,
  )
  const record = `${domain} ${target?.address.includes(':') ? 'AAAA' : 'A'} ${target?.address ?? ''}`
  return (
    <div>
      <StatusLabel status="warn">
        {dns.addresses.length === 0
          ? 'No DNS record yet'
          : `DNS points to ${formatList(dns.addresses)}, not directly to ${target?.node.hostname ?? 'this swarm'}`}
      </StatusLabel>
      <div className={classes.record}>
        <code>{record}</code>
        <CopyButton text={record} label="Copy DNS record" />
      </div>
      <p className={classes.faint}>
        {dns.addresses.length === 0
          ? `You can continue now. ${hasDnsChallenge ? 'Visitors need the DNS record above.' : 'To get a certificate, create the DNS record above. Use your public IP address if it differs from the one shown.'}`
          : 'No change is needed if a router or load balancer forwards ports 80 and 443 to the swarm. Otherwise, use the DNS record above.'}
      </p>
    </div>
  )
}
