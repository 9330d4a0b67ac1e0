// Turns the result of probing a URL into a diagnosis and a suggested fix.
import { isIP } from 'node:net'
import type { SiteCheck } from '#shared/model/apps/app.ts'
import type { RouteProblem } from '#shared/network/routeProblems.ts'
import { formatList } from '#core/actions/previewText.ts'
import { isWorking, portOf, type Certificate, type ProbeResult } from './probeSite.ts'
import type { Listener } from '#core/hosts/containerListeners.ts'
import { isNonPublicAddress } from '#shared/network/addresses.ts'
import { DAY_MS } from '#shared/util/unitSizes.ts'
import { explainDnsChallenge } from './explainDnsChallenge.ts'
import { getPublicAddress, hasAddress, pickPublicNode, type NodeAddress } from './nodeAddress.ts'

export interface Site {
  readonly app: string
  /** The container port that the app is expected to listen on. Null if unknown. */
  readonly port: number | null
  /** The label that sets `port`. Omitted for an app, which has a setting for its port. */
  readonly portLabel?: string | undefined
  /** True if the domain is a setting of a Compose project. */
  readonly isProject?: boolean
  readonly url: URL
  readonly problem?: Pick<RouteProblem, 'message' | 'hint'> | undefined
  /** True if the name has never resolved, so that the request went directly to Traefik's node. */
  readonly isUnresolved?: boolean
  /** True if the proxy denied access, so that the request never reached the app. */
  readonly isAnsweredByProxy?: boolean
  /** True if neither the router nor an entry point requests certificates. */
  readonly hasNoResolver?: boolean
  readonly hasLostCertificate?: boolean
  readonly hasHealthCheck?: boolean
  /** Where the URL comes from. Omitted for an app's published port. */
  readonly source?: 'route' | 'label' | undefined
  /**
   * An IP address at which the site has responded correctly before. The address may belong to a load balancer
   * or CDN in front of the swarm.
   */
  readonly workingAddress?: string | null
  /** Whether at least one task is running. */
  readonly isRunning: boolean
  /** Whether all replicas exit repeatedly. A task still counts as running between two crashes. */
  readonly isCrashing?: boolean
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
    /** True if Traefik has no provider for Swarm services. */
    readonly ignoresServices?: boolean
    /** Set if Traefik uses the DNS challenge, which needs neither port 80 nor a public address. */
    readonly dnsProvider?: string | undefined
  } | null
}

/** Extra information that is collected to explain a failed probe. A field is null if its value is unknown. */
export interface Diagnostics {
  /** Whether the domain served the same certificate as this swarm's Traefik. */
  readonly matchesOurCertificate: boolean | null
  readonly listeners: readonly Listener[] | null
  /** The last error about this domain or app in Traefik's log. */
  readonly traefikError: string | null
  /** True if the other sites behind the proxy fail in the same way. */
  readonly isProxyBroken?: boolean
}
export const noDiagnostics: Diagnostics = { matchesOurCertificate: null, listeners: null, traefikError: null }

export const RETRY_HINT =
  'Swarmdeck requests the certificate again while it is running, or if you repeat swarmdeck up with --domain, at most twice an hour.'

const isDefaultCertificate = ({ subject }: Pick<Certificate, 'subject'>): boolean =>
  /TRAEFIK DEFAULT CERT/i.test(subject)
/** Traefik returns these codes when the app does not respond. */
export const isGatewayError = (code: number): boolean => code === 502 || code === 504

/** By default, Traefik renews a 90-day certificate this long before it expires. */
const RENEW_BEFORE_EXPIRY_MS = 30 * DAY_MS
export const WARN_BEFORE_EXPIRY_MS = 14 * DAY_MS

/**
 * A certificate counts as expiring soon only in the last sixth of its lifetime. Otherwise a short-lived
 * certificate would always cause a warning.
 */
const expiresSoon = ({ validFrom, validTo }: Certificate, now: number): boolean =>
  validTo.getTime() - now <
  Math.min(WARN_BEFORE_EXPIRY_MS, (validTo.getTime() - (validFrom?.getTime() ?? 0)) / 6)

/** A site keeps responding if its DNS challenge fails, so only Traefik's log shows the cause. */
export const awaitsDnsChallenge = (probe: ProbeResult, { proxy }: Site, now = Date.now()): boolean =>
  proxy?.dnsProvider !== undefined &&
  probe.kind === 'answer' &&
  probe.certificate !== null &&
  (isDefaultCertificate(probe.certificate) || expiresSoon(probe.certificate, now))

const result = (
  status: SiteCheck['status'],
  cause: SiteCheck['cause'],
  text: string,
  hint = '',
  extra: Partial<SiteCheck> = {},
): SiteCheck => ({ status, ...(cause && { cause }), text, hint, record: null, certificate: null, ...extra })

export const describeProblem = ({ message, hint }: NonNullable<Site['problem']>): SiteCheck =>
  result('bad', 'route', message.replace(/\.$/, ''), hint)

/** Explains why Traefik has no route. Returns null if the site has not failed for that reason. */
function diagnoseRoute(probe: ProbeResult, site: Site, diagnostics: Diagnostics): SiteCheck | null {
  const { proxy, problem } = site
  const response = probe.kind === 'answer' ? probe : null
  // A catch-all router may serve its own 404 page.
  const hasProblem = problem !== undefined && (!isWorking(probe) || response?.code === 404)
  if (proxy === null || (!hasProblem && response?.isPlain404 !== true)) return null
  if (proxy.isTooOld)
    return result(
      'bad',
      'proxy',
      'Traefik is too old',
      `Docker Engine 29 rejects this Traefik version, so Traefik cannot discover services. Update ${proxy.name} to 3.6.1 or newer.`,
    )
  if (proxy.ignoresServices === true)
    return result(
      'bad',
      'proxy',
      `${proxy.name} does not read Swarm services`,
      'Start Traefik with --providers.swarm. Traefik 2 needs --providers.docker.swarmMode instead.',
    )
  if (diagnostics.isProxyBroken === true)
    return result(
      'bad',
      'proxy',
      `${proxy.name} has lost its routes`,
      `${problem?.message ?? diagnostics.traefikError ?? ''} Check the settings and logs of ${proxy.name}.`.trim(),
    )
  if (problem !== undefined) return describeProblem(problem)
  if (site.isCrashing)
    return result('bad', 'service', `${site.app} is crashing`, `Check the logs of ${site.app}.`)
  if (!site.isRunning) return null
  if (diagnostics.traefikError !== null)
    return result('bad', 'route', 'Traefik rejected the route', diagnostics.traefikError)
  // Other Go servers send the same 404 as Traefik. Treat it as a failure only if the URL has worked before.
  return site.workingAddress
    ? result(
        'bad',
        'route',
        'Traefik has no route',
        `Check the Traefik labels of ${site.app} and the logs of ${proxy.name}.`,
      )
    : null
}

export function diagnoseSite(probe: ProbeResult, site: Site, found: Diagnostics, now: number): SiteCheck {
  const { url, proxy, nodes } = site
  const usesDns = proxy?.dnsProvider !== undefined
  const diagnostics = { ...found, traefikError: explainDnsChallenge(found.traefikError, proxy?.dnsProvider) }
  const { hostname } = url
  const target = pickPublicNode(proxy?.nodes ?? [])
  const targetAddress = target && (getPublicAddress(target) ?? target.address)
  const record =
    targetAddress === undefined
      ? null
      : `${hostname} ${isIP(targetAddress) === 6 ? 'AAAA' : 'A'} ${targetAddress}`
  const privateAddressHint =
    !usesDns && targetAddress !== undefined && isNonPublicAddress(targetAddress)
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
  const noRecordResult = (extra: Partial<SiteCheck> = {}): SiteCheck =>
    site.isUnresolved === true
      ? result(
          'warn',
          'dns',
          'No DNS record',
          `This computer cannot resolve ${hostname}. ${isWorking(probe) ? `The route works on ${target?.hostname}. ` : ''}Create a DNS record, unless the name is internal.`,
          { ...extra, record },
        )
      : result(
          'bad',
          'dns',
          'No DNS record',
          `Create a DNS record that points to ${target?.hostname ?? 'the swarm'}.${privateAddressHint}`,
          { record },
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

  const routeFailure = diagnoseRoute(probe, site, diagnostics)
  if (probe.kind === 'noRecord') return routeFailure ?? noRecordResult()
  if (probe.kind === 'clientCertificate')
    return result('ok', undefined, 'Asks for a client certificate (app not checked)')

  const { address } = probe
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
    !isNonPublicAddress(address) &&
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
    if (routeFailure !== null) return routeFailure
    const port = probe.port ?? portOf(url)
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
      !usesDns && isNonPublicAddress(address) && publicAddress !== address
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
  if (routeFailure !== null) return { ...routeFailure, ...extra }
  if (probe.isRedirectLoop === true)
    return result(
      'bad',
      'service',
      'Redirects in a loop',
      // Traefik itself redirects a CDN's plain HTTP request to HTTPS.
      (proxy !== null && node === undefined
        ? `${hostname} points to ${address}, which is not a node. If that is a CDN or proxy, make it connect to the swarm over HTTPS. Otherwise, check`
        : 'Check') +
        ` the URL setting of ${site.app}, and that it trusts the proxy’s X-Forwarded-Proto header.`,
      extra,
    )
  if (isGatewayError(code) && site.port !== null)
    return result(
      'bad',
      'service',
      ...explainNoResponse(site, diagnostics.listeners, `Traefik returned ${code}`),
      extra,
    )
  // Traefik drops the route of a service without tasks, so a route with a shorter path may answer for it.
  const hasPath = site.source === 'route' && site.url.pathname !== '/'
  if (!site.isRunning && (code === 503 || isPlain404 || hasPath))
    return result(
      isFirstStart ? 'warn' : 'bad',
      'service',
      'No healthy tasks',
      'No task is running, or none has passed its health check yet.',
      extra,
    )
  if (code >= 500)
    return result('bad', 'service', `Responds with ${code}`, `Check the logs of ${site.app}.`, extra)
  if (site.hasLostCertificate === true && (servedCertificate?.validTo.getTime() ?? 0) > now)
    return result(
      'bad',
      'certificate',
      'Certificate lost',
      (usesDns ? diagnostics.traefikError : null) ??
        `${destination} no longer serves a valid certificate for ${hostname}. Check the logs of ${proxy?.name ?? site.app}. If you replaced a certificate or its key, check that they match.`,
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
  // The DNS challenge does not depend on the domain's own record.
  if (site.isUnresolved === true && !awaitsDnsChallenge(probe, site, now)) return noRecordResult(extra)
  if (isPlain404 && proxy !== null)
    return result(
      'warn',
      'route',
      'Responds with 404',
      `Either Traefik has no route for this URL yet, or ${site.app} has no page at this path.`,
      extra,
    )
  if (servedCertificate !== null && isDefaultCertificate(servedCertificate))
    return site.hasNoResolver === true
      ? result(
          'warn',
          'certificate',
          'Traefik serves its default certificate',
          `Traefik has no usable certificate for ${hostname}. If you gave it one, check its logs, and that the key matches. Otherwise, set the router’s tls.certresolver label.`,
        )
      : result(
          'warn',
          'certificate',
          'No certificate yet',
          (diagnostics.traefikError ??
            (usesDns
              ? 'The DNS challenge takes a few minutes.'
              : 'Let’s Encrypt must reach this domain on port 80 from the internet. Issuing the certificate takes about a minute.')) +
            (site.isProject ? ` ${RETRY_HINT}` : ''),
          { isCertificateMissing: true },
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
  const text = code === 401 ? 'Asks for a password' : `Responds with ${code}`
  return site.isAnsweredByProxy === true
    ? result('ok', undefined, `${text} (app not checked)`, `Traefik answers instead of ${site.app}.`, extra)
    : result('ok', undefined, text, '', extra)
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
  { app, port, portLabel, isProject, hasHealthCheck }: Site,
  listeners: readonly Listener[] | null,
  symptom: string,
): Reason {
  const text = `${app} is not responding on port ${port}`
  const startupHint = hasHealthCheck === true ? '' : ' If it needs more time to start, add a health check.'
  if (listeners === null)
    return [
      text,
      `${symptom}. Check that the app listens on that port on all addresses (0.0.0.0).${startupHint}`,
    ]
  if (listeners.length === 0)
    return [text, `The app is not listening on any port yet. Check its logs.${startupHint}`]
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
  const fix = isProject
    ? 'Enter that port under “Address”, or pass --domain SERVICE:PORT=NAME to swarmdeck up.'
    : portLabel === undefined
      ? 'Change the app’s port setting, or configure the app to listen on $PORT.'
      : `Change the label ${portLabel}.`
  const others = formatList(listeners.map((each) => String(each.port)))
  return [text, `The app listens on ${listeners.length === 1 ? 'port' : 'ports'} ${others}. ${fix}`]
}
