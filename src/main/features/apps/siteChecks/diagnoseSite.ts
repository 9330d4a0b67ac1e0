// Turns the result of probing a URL into a diagnosis and a suggested fix.
import { isIP } from 'node:net'
import type { SiteCheck } from '../../../../shared/model/app.ts'
import { formatList } from '../../../core/actions/previewText.ts'
import type { Certificate, ProbeResult } from './probeSite.ts'
import type { Listener } from '../healthCheck.ts'
import { isPrivateAddress } from '../../../../shared/network/subnets.ts'
import { getPublicAddress, hasAddress, pickPublicNode, type NodeAddress } from './nodeAddress.ts'

export interface Site {
  readonly app: string
  /** The container port that the app is expected to listen on. Null if unknown. */
  readonly port: number | null
  readonly url: URL
  /** Where the URL comes from. Omitted for an app's published port. */
  readonly source?: 'route' | 'label' | undefined
  /**
   * An IP address at which the site has responded correctly before. The address may belong to a load balancer
   * or CDN in front of the swarm.
   */
  readonly workingAddress?: string | null
  /** Whether at least one task is running. */
  readonly isRunning: boolean
  /** Whether the missing tasks are still within their startup time. */
  readonly isStarting?: boolean
  readonly nodes: readonly NodeAddress[]
  /** The Traefik service that routes the domain. Null if there is none. */
  readonly proxy: {
    readonly name: string
    /** The nodes where Traefik accepts requests. Empty if it is not running. */
    readonly nodes: readonly NodeAddress[]
    readonly staging: boolean
    /** True if Docker rejects Traefik's API version, which prevents Traefik from discovering services. */
    readonly isTooOld: boolean
  } | null
}

/** Extra information that is collected to explain a failed probe. A field is null if its value is unknown. */
export interface Diagnostics {
  /** Whether the domain served the same certificate as this swarm's Traefik. */
  readonly matchesOurCertificate: boolean | null
  readonly listeners: readonly Listener[] | null
  /** The last error about this domain or app in Traefik's log. */
  readonly traefikError: string | null
}
export const noDiagnostics: Diagnostics = { matchesOurCertificate: null, listeners: null, traefikError: null }

export const NO_CERTIFICATE_TEXT = 'No certificate yet'

const isDefaultCertificate = ({ subject }: Pick<Certificate, 'subject'>): boolean =>
  /TRAEFIK DEFAULT CERT/i.test(subject)
/** Traefik returns these codes when the app does not respond. */
export const isGatewayError = (code: number): boolean => code === 502 || code === 504

const DAY_MS = 24 * 60 * 60_000
/** By default, Traefik renews a 90-day certificate this long before it expires. */
const RENEW_BEFORE_EXPIRY_MS = 30 * DAY_MS
const WARN_BEFORE_EXPIRY_MS = 14 * DAY_MS

/**
 * A certificate counts as expiring soon only in the last sixth of its lifetime. Otherwise a short-lived
 * certificate would always cause a warning.
 */
const expiresSoon = ({ validFrom, validTo }: Certificate, now: number): boolean =>
  validTo.getTime() - now <
  Math.min(WARN_BEFORE_EXPIRY_MS, (validTo.getTime() - (validFrom?.getTime() ?? 0)) / 6)

export function diagnoseSite(
  probe: ProbeResult,
  site: Site,
  diagnostics: Diagnostics,
  now: number,
): SiteCheck {
  const { url, proxy, nodes } = site
  const { hostname } = url
  const result = (
    status: SiteCheck['status'],
    cause: SiteCheck['cause'],
    text: string,
    hint = '',
    extra: Partial<SiteCheck> = {},
  ): SiteCheck => ({ status, ...(cause && { cause }), text, hint, record: null, certificate: null, ...extra })
  const target = pickPublicNode(proxy?.nodes ?? [])
  const targetAddress = target && (getPublicAddress(target) ?? target.address)
  const record =
    targetAddress === undefined
      ? null
      : `${hostname} ${isIP(targetAddress) === 6 ? 'AAAA' : 'A'} ${targetAddress}`
  const privateAddressHint =
    targetAddress !== undefined && isPrivateAddress(targetAddress)
      ? ` ${targetAddress} is a private address. Point the DNS record to the public address that forwards traffic to this address.`
      : ''
  if (probe.kind === 'blocked')
    return result(
      'warn',
      undefined,
      'Address not allowed',
      `${hostname} points to a link-local, loopback or reserved address.`,
    )
  if (proxy !== null && proxy.nodes.length === 0)
    return result(
      'bad',
      'proxy',
      `${proxy.name} is not running`,
      `Start ${proxy.name} to make its domains reachable again.`,
    )
  if (probe.kind === 'noRecord')
    return result(
      'bad',
      'dns',
      'No DNS record',
      `Create a DNS record that points to ${target?.hostname ?? 'the swarm'}.${privateAddressHint}`,
      {
        record,
      },
    )
  if (probe.kind === 'dns')
    return result(
      'warn',
      undefined,
      'DNS is unavailable',
      `DNS lookups are failing on this computer, so Swarmdeck cannot check ${hostname}.`,
    )
  if (probe.kind === 'offline')
    return result(
      'warn',
      undefined,
      'Not checked',
      `This computer has no route to ${hostname}, or the SSH server does not allow TCP forwarding.`,
    )

  const { address } = probe
  const port = url.port || (url.protocol === 'https:' ? '443' : '80')
  const node = nodes.find((each) => hasAddress(each, address))
  const destination = node?.hostname ?? address
  const isOtherAddress =
    proxy !== null &&
    address !== site.workingAddress &&
    !proxy.nodes.some((proxyNode) => hasAddress(proxyNode, address))
  // If a Traefik node's public address is unknown, a new domain may well point to that node.
  const mayBeNat =
    isOtherAddress &&
    !site.workingAddress &&
    node === undefined &&
    !isPrivateAddress(address) &&
    proxy.nodes.some((proxyNode) => getPublicAddress(proxyNode) === undefined)
  const isFirstStart = site.isStarting === true && !site.workingAddress
  const wrongDnsResult = (): SiteCheck =>
    result(
      'bad',
      'dns',
      node === undefined ? 'DNS points elsewhere' : `DNS points to ${node.hostname}`,
      `${hostname} points to ${address}${node === undefined ? ', which is not a node in this swarm' : ''}. The proxy ${proxy?.name ?? ''} runs on ${formatList((proxy?.nodes ?? []).map((proxyNode) => proxyNode.hostname))}.${privateAddressHint}`,
      { record },
    )
  if (probe.kind !== 'answer') {
    if (mayBeNat)
      return result(
        'bad',
        'proxy',
        `No response on port ${port}`,
        `${hostname} points to ${address}. Check that this address leads to ${proxy.name}, and that no firewall blocks the port.`,
      )
    if (isOtherAddress) return wrongDnsResult()
    if (probe.kind === 'handshake')
      return result(
        'bad',
        'certificate',
        'TLS handshake failed',
        `Check that port ${port} serves HTTPS and has a certificate for ${hostname}.`,
      )
    if (proxy === null && site.source === 'route')
      return result(
        'bad',
        'proxy',
        `No response on port ${port}`,
        'The service has a Traefik route, but this swarm has no Traefik service. Set up Traefik on the Apps page.',
      )
    const isPublishedPort = proxy === null && site.source === undefined
    if (proxy === null && !site.isRunning)
      return result(
        isPublishedPort || isFirstStart ? 'warn' : 'bad',
        'service',
        'No running tasks',
        `This address will respond once ${site.app} has a running task.`,
      )
    if (probe.kind === 'stalled')
      return result(
        'bad',
        'service',
        'The request timed out',
        `${destination} accepted the connection, but ${site.app} did not respond. Check the app’s logs.`,
      )
    const listener = proxy === null ? 'service' : 'proxy'
    if (isPublishedPort && probe.kind === 'refused')
      return result('bad', 'service', ...explainRefusal(site, diagnostics, destination))
    if (probe.kind === 'refused')
      return result(
        'bad',
        listener,
        `Nothing is listening on port ${port}`,
        `${destination} refused the connection. ${proxy?.name ?? site.app} may still be starting, or may publish other ports.`,
      )
    const publicAddress = (node && getPublicAddress(node)) ?? address
    return result(
      'bad',
      listener,
      `No response on port ${port}`,
      isPrivateAddress(address) && publicAddress !== address
        ? `${address} is the private address of ${destination}. From outside its network, use ${publicAddress}.`
        : `${destination} ${probe.kind === 'silent' ? 'is not responding' : 'is unreachable'}. Check whether a firewall blocks the port.`,
    )
  }

  const { code, certificate: servedCertificate, isPlain404 } = probe
  // An address outside the swarm may be a router or load balancer that forwards to Traefik. Use the
  // certificate to tell: a forwarded request gets Traefik's certificate, but an unrelated server has its own.
  const mayBeOurs =
    mayBeNat && servedCertificate !== null && (isDefaultCertificate(servedCertificate) || proxy.staging)
  const isOtherServer =
    isOtherAddress &&
    (diagnostics.matchesOurCertificate === false ||
      (diagnostics.matchesOurCertificate === null && servedCertificate?.trusted === false && !mayBeOurs))
  if (isOtherServer) return wrongDnsResult()
  const certificate =
    servedCertificate === null || isDefaultCertificate(servedCertificate)
      ? null
      : {
          issuer: servedCertificate.issuer || 'an unknown authority',
          staging:
            /staging/i.test(servedCertificate.issuer) ||
            (proxy?.staging === true && !servedCertificate.trusted),
          validTo: servedCertificate.validTo.toISOString(),
          renewsAt: new Date(servedCertificate.validTo.getTime() - RENEW_BEFORE_EXPIRY_MS).toISOString(),
          ...(expiresSoon(servedCertificate, now) && { expiresSoon: true }),
        }
  const extra = { certificate }
  if (isGatewayError(code) && site.port !== null)
    return result(
      'bad',
      'service',
      ...explainNoResponse(site, diagnostics.listeners, `Traefik returned ${code}`),
      extra,
    )
  if (!site.isRunning && (code === 503 || isPlain404))
    return result(
      isFirstStart ? 'warn' : 'bad',
      'service',
      'No healthy tasks',
      'No task is running, or none has passed its health check yet.',
      extra,
    )
  if (code >= 500)
    return result('bad', 'service', `Responds with ${code}`, `Check the logs of ${site.app}.`, extra)
  if (isPlain404 && proxy?.isTooOld === true)
    return result(
      'bad',
      'proxy',
      'Traefik is too old',
      `Docker Engine 29 rejects this Traefik version, so Traefik cannot discover services. Update ${proxy.name} to 3.6.1 or newer.`,
      extra,
    )
  if (isPlain404 && proxy !== null && diagnostics.traefikError !== null)
    return result('bad', 'route', 'Traefik rejected the route', diagnostics.traefikError, extra)
  // Traefik sends this 404 for a missing route, but other Go servers send the same response. Treat it as a
  // failure only if the URL has worked before.
  if (isPlain404 && proxy !== null && site.workingAddress)
    return result(
      'bad',
      'route',
      'Traefik has no route',
      `Check the Traefik labels of ${site.app} and the logs of ${proxy.name}.`,
      extra,
    )
  if (certificate?.expiresSoon === true) {
    const hint =
      diagnostics.traefikError ?? 'Renew the certificate. If Traefik manages it, check Traefik’s logs.'
    return Date.parse(certificate.validTo) < now
      ? result('bad', 'certificate', 'Certificate expired', hint, extra)
      : result(
          'warn',
          'certificate',
          `Certificate expires on ${certificate.validTo.slice(0, 10)}`,
          hint,
          extra,
        )
  }
  if (isPlain404 && proxy !== null)
    return result(
      'warn',
      'route',
      'Traefik has no route yet',
      'Traefik picks up new labels within 15 seconds. If the 404 lasts longer, it comes from the app itself.',
      extra,
    )
  if (servedCertificate !== null && isDefaultCertificate(servedCertificate))
    return result(
      'warn',
      'certificate',
      NO_CERTIFICATE_TEXT,
      diagnostics.traefikError ??
        'Let’s Encrypt must reach this domain on port 80 from the internet. Issuing the certificate takes about a minute.',
    )
  if (certificate !== null && servedCertificate?.trusted === false) {
    return certificate.staging
      ? result(
          'warn',
          'certificate',
          'Staging certificate',
          'Browsers do not trust staging certificates. Turn off staging in Traefik’s settings.',
          extra,
        )
      : result(
          'warn',
          'certificate',
          'Certificate not trusted',
          `The certificate was issued by ${certificate.issuer}.`,
          extra,
        )
  }
  return result('ok', undefined, code === 401 ? 'Asks for a password' : `Responds with ${code}`, '', extra)
}

type Reason = [text: string, hint: string]

/** A published port refuses connections if the app is not listening or if the routing mesh is broken. */
function explainRefusal(site: Site, { listeners }: Diagnostics, node: string): Reason {
  const { app, port, url } = site
  if (listeners?.some((each) => each.port === port && !each.isLocal) !== true)
    return explainNoResponse(site, listeners, `${node} refused the connection`)
  return [
    `${node} is not forwarding requests`,
    `${app} is listening on port ${port}, but port ${url.port} on ${node} is not responding. Docker’s routing mesh needs the ip_vs kernel module on that node.`,
  ]
}

/** @param symptom the observed failure, such as "Traefik returned 502" */
function explainNoResponse(
  { app, port }: Site,
  listeners: readonly Listener[] | null,
  symptom: string,
): Reason {
  const text = `${app} is not responding on port ${port}`
  if (listeners === null)
    return [text, `${symptom}. Check that the app listens on that port on all addresses (0.0.0.0).`]
  if (listeners.length === 0) return [text, 'The app is not listening on any port. Check its logs.']
  const listener = listeners.find((each) => each.port === port)
  if (listener?.isLocal === true)
    return [
      text,
      'The app listens only on 127.0.0.1, which is unreachable from outside the container. Configure the app to listen on 0.0.0.0.',
    ]
  if (listener?.address !== undefined)
    return [
      text,
      `The app listens only on ${listener.address}, so it is reachable on only one network. Configure the app to listen on 0.0.0.0.`,
    ]
  if (listener !== undefined)
    return [text, `The app is listening on the configured port, but ${symptom}. Check the app’s logs.`]
  const others = formatList(listeners.map((each) => String(each.port)))
  return [
    text,
    `The app listens on ${listeners.length === 1 ? 'port' : 'ports'} ${others}. Change the app’s port setting, or configure the app to listen on $PORT.`,
  ]
}
