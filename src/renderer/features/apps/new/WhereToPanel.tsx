// Where a new app will answer: its domain, whether DNS leads here, and what routes it.
import { NumberInput, Select, Switch, TextInput } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { domainName, type ProxySettings } from '../../../../shared/model/proxy.ts'
import type { Service } from '../../../../shared/model/service.ts'
import { settingsIn } from '../../../../shared/apps/proxyService.ts'
import { useClient } from '../../../api/ApiProvider.tsx'
import { useCluster } from '../../../api/cluster.ts'
import { CopyButton } from '../../../ui/CopyButton.tsx'
import type { FieldErrors } from '../../../ui/form/validation.ts'
import { formatList } from '../../../ui/format.ts'
import { Panel } from '../../../ui/Panel.tsx'
import { StatusWord } from '../../../ui/StatusWord.tsx'
import classes from './NewApp.module.css'
import type { Edits } from './newApp.ts'

export interface WhereToPanelProps {
  readonly domain: string
  /** The one that runs; undefined where none does. */
  readonly traefik: Service | undefined
  /** Of the one that would be set up. */
  readonly proxy: ProxySettings
  readonly edits: Edits
  readonly errors: FieldErrors
  readonly onChange: (part: Partial<Edits>) => void
}

const plain = { autoComplete: 'off', spellCheck: false, classNames: { input: classes.mono ?? '' } } as const

export function WhereToPanel({ domain, traefik, proxy, edits, errors, onChange }: WhereToPanelProps) {
  const { nodes } = useCluster()
  const settings = traefik === undefined ? proxy : settingsIn(traefik.labels)
  const managers = nodes.filter(({ role }) => role === 'manager').map(({ hostname }) => hostname)
  return (
    <Panel title="Address">
      <div className={classes.fields}>
        <div className={classes.domain}>
          <TextInput
            {...plain}
            label="Domain"
            placeholder="none: a published port"
            value={domain}
            onChange={(event) => onChange({ domain: event.currentTarget.value.trim().toLowerCase() })}
            error={errors['address']}
          />
          <TextInput
            {...plain}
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
            description="Every node answers for it there."
            placeholder="Docker chooses one"
            value={edits.publishedPort ?? ''}
            onChange={(publishedPort) => onChange({ publishedPort })}
            error={errors['publishedPort']}
            min={1}
            max={65_535}
            allowDecimal={false}
          />
        ) : (
          <div className={classes.checks} aria-live="polite">
            <DnsLine domain={domain} entry={settings?.node ?? null} />
            {traefik === undefined ? (
              <StatusWord status="warn">Traefik is missing: it is set up first</StatusWord>
            ) : (
              <StatusWord status="ok">{traefik.name} routes it</StatusWord>
            )}
            {settings !== null && (
              <StatusWord status={settings.staging ? 'warn' : 'ok'}>
                {settings.staging
                  ? 'HTTPS with a staging certificate, which browsers do not trust'
                  : 'HTTPS with a certificate from Let’s Encrypt'}
              </StatusWord>
            )}
          </div>
        )}
        {domain !== '' && traefik === undefined && (
          <div className={classes.pair}>
            <TextInput
              label="E-mail for Let’s Encrypt"
              type="email"
              placeholder="ops@example.com"
              value={proxy.email}
              onChange={(event) => onChange({ proxy: { ...edits.proxy, email: event.currentTarget.value } })}
              autoComplete="off"
            />
            <Select
              label="Traefik runs on"
              data={managers}
              value={proxy.node}
              onChange={(node) => onChange({ proxy: { ...edits.proxy, node: node ?? '' } })}
              allowDeselect={false}
            />
            <Switch
              label="Staging certificate"
              description="For a first try: browsers do not trust it. Let’s Encrypt limits how often others may fail."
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

/** @param entry host name of the node that takes requests; null: any does */
export function DnsLine({ domain, entry }: { readonly domain: string; readonly entry: string | null }) {
  const { connection, nodes } = useCluster()
  const client = useClient()
  const [settled] = useDebouncedValue(domain, 500)
  const isDomain = settled === domain && domain !== '' && domainName.safeParse(domain).success
  const dns = useQuery({
    queryKey: ['dns', connection.id, settled],
    queryFn: ({ signal }) => client.apps.dns({ connectionId: connection.id, domain: settled }, { signal }),
    enabled: isDomain,
    // Who creates the record meanwhile sees that it is there.
    refetchInterval: 15_000,
    retry: false,
  }).data
  if (!isDomain || dns === undefined) return null
  const here = nodes.filter(
    ({ address, hostname }) => dns.addresses.includes(address) && (entry === null || hostname === entry),
  )
  if (here.length > 0)
    return (
      <StatusWord status="ok">
        DNS leads to{' '}
        {here.length > 3 ? `${here.length} nodes` : formatList(here.map(({ hostname }) => hostname))}
      </StatusWord>
    )
  const to = nodes.find(({ hostname }) => entry === null || hostname === entry)
  const record = `${domain} A ${to?.address ?? ''}`
  return (
    <div>
      <StatusWord status="warn">
        {dns.addresses.length === 0
          ? 'DNS has no record of it yet'
          : `DNS leads to ${formatList(dns.addresses)}, not to ${to?.hostname ?? 'this swarm'} itself`}
      </StatusWord>
      <div className={classes.record}>
        <code>{record}</code>
        <CopyButton text={record} label="Copy DNS record" />
      </div>
      <p className={classes.faint}>
        {dns.addresses.length === 0
          ? 'It can be created now. The certificate follows once this record, or one with your public address, is there.'
          : 'That is right behind a router or load balancer that forwards ports 80 and 443. Else change the record to this.'}
      </p>
    </div>
  )
}
