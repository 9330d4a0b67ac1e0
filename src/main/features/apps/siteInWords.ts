// Turns the result of probing an app's URL into a diagnosis and a suggested fix.
import { isIP } from 'node:net'
import type { SiteAnswer } from '../../../shared/model/app.ts'
import { listed } from '../../core/actions/consequence.ts'
import type { Certificate, Heard } from './askSite.ts'
import type { Listening } from './healthCheck.ts'

export interface Place {
  readonly hostname: string
  readonly address: string
}

export interface Site {
  readonly app: string
  /** The container port that the app is expected to listen on. */
  readonly port: number
  readonly url: URL
  /** Whether at least one task is running. */
  readonly isRunning: boolean
  readonly nodes: readonly Place[]
  /** The Traefik service that routes the domain. Null if the URL uses a published port. */
  readonly proxy: {
    readonly name: string
    /** The nodes where Traefik accepts requests. Empty if it is not running. */
    readonly places: readonly Place[]
    readonly staging: boolean
    /** Docker rejects this Traefik's API version, so it discovers no services. */
    readonly isTooOld: boolean
  } | null
}

/** Results of follow-up checks. Null means not checked or unknown. */
export interface Clues {
  /** Whether the domain served the same certificate as this swarm's Traefik. */
  readonly isOurs: boolean | null
  readonly listeners: readonly Listening[] | null
  /** The last error about this domain or app in Traefik's log. */
  readonly complaint: string | null
}
export const noClues: Clues = { isOurs: null, listeners: null, complaint: null }

export const noCertificate = 'No certificate yet'

const isDefault = ({ subject }: Pick<Certificate, 'subject'>): boolean =>
  /TRAEFIK DEFAULT CERT/i.test(subject)
/** Traefik returns these codes when the app does not respond. */
export const isUnanswered = (code: number): boolean => code === 502 || code === 504

const day = 24 * 60 * 60_000
/** Traefik's default for 90-day certificates. */
const renewedBefore = 30 * day

export function siteInWords(heard: Heard, site: Site, clues: Clues, now: number): SiteAnswer {
  const { url, proxy, nodes } = site
  const { hostname } = url
  const says = (
    status: SiteAnswer['status'],
    text: string,
    hint = '',
    more: Partial<SiteAnswer> = {},
  ): SiteAnswer => ({ status, text, hint, record: null, certificate: null, ...more })
  const [target] = proxy?.places ?? []
  const record =
    target === undefined ? null : `${hostname} ${isIP(target.address) === 6 ? 'AAAA' : 'A'} ${target.address}`
  const behind =
    target !== undefined && isPrivate(target.address)
      ? ` ${target.address} is private, so use the public address that forwards to it.`
      : ''
  if (proxy !== null && proxy.places.length === 0)
    return says('bad', `${proxy.name} is not running`, 'Nothing is serving this domain.')
  if (heard.kind === 'noRecord')
    return says(
      'bad',
      'No DNS record',
      `Create one that points to ${target?.hostname ?? 'the swarm'}.${behind}`,
      {
        record,
      },
    )
  if (heard.kind === 'dns')
    return says(
      'warn',
      'DNS is unavailable',
      `DNS lookups are failing on this computer, so Swarmdeck cannot check ${hostname}.`,
    )

  const { address } = heard
  const port = url.port || (url.protocol === 'https:' ? '443' : '80')
  const node = nodes.find((each) => each.address === address)
  const leadsTo = node?.hostname ?? address
  const isElsewhere = proxy !== null && !proxy.places.some((place) => place.address === address)
  const elsewhere = (): SiteAnswer =>
    says(
      'bad',
      node === undefined ? 'DNS points elsewhere' : `DNS points to ${node.hostname}`,
      `${hostname} points to ${address}${node === undefined ? ', which is not a node in this swarm' : ''}; ${proxy?.name ?? ''} runs on ${listed((proxy?.places ?? []).map((place) => place.hostname))}.${behind}`,
      { record },
    )
  if (heard.kind !== 'answer') {
    if (isElsewhere) return elsewhere()
    if (proxy === null && !site.isRunning)
      return says('warn', 'No running tasks', `This address responds once ${site.app} has a running task.`)
    if (proxy === null && heard.kind === 'refused') return says('bad', ...whyRefused(site, clues, leadsTo))
    if (heard.kind === 'refused')
      return says(
        'bad',
        `Nothing listens on port ${port}`,
        `${leadsTo} refused the connection. ${proxy?.name ?? ''} may still be starting, or may publish other ports.`,
      )
    return says(
      'bad',
      `No response on port ${port}`,
      `${leadsTo} ${heard.kind === 'silent' ? 'is not responding' : 'is unreachable'}. Check whether a firewall blocks the port.`,
    )
  }

  const { code, certificate: held, isPlain404 } = heard
  // Behind a router or load balancer the address differs, so the certificate identifies the swarm.
  const isOthers =
    isElsewhere && (clues.isOurs === false || (clues.isOurs === null && held?.trusted === false))
  if (isOthers) return elsewhere()
  const certificate =
    held === null || isDefault(held)
      ? null
      : {
          issuer: held.issuer || 'an unknown authority',
          staging: /staging/i.test(held.issuer) || (proxy?.staging === true && !held.trusted),
          validTo: held.validTo.toISOString(),
          renewsAt: new Date(held.validTo.getTime() - renewedBefore).toISOString(),
        }
  const more = { certificate }
  if (isUnanswered(code))
    return says('bad', ...whyUnanswered(site, clues.listeners, `Traefik returned ${code}`), more)
  if (code === 503)
    return says(
      'bad',
      'No healthy tasks',
      'No task is running, or none has passed its health check yet.',
      more,
    )
  if (code >= 500) return says('bad', `Responds with ${code}`, 'Check the app’s logs.', more)
  if (isPlain404 && proxy?.isTooOld === true)
    return says(
      'bad',
      'Traefik is too old',
      `Docker Engine 29 rejects this version, so Traefik cannot discover services. Update ${proxy.name} to 3.6.1 or newer.`,
      more,
    )
  if (isPlain404 && proxy !== null && clues.complaint !== null)
    return says('bad', 'Traefik rejected the route', clues.complaint, more)
  if (isPlain404 && proxy !== null)
    return says(
      'warn',
      'Traefik has no route yet',
      'Traefik picks up new labels within 15 seconds. If this persists, the 404 comes from the app.',
      more,
    )
  if (held !== null && isDefault(held))
    return says(
      'warn',
      noCertificate,
      clues.complaint ??
        'Let’s Encrypt must reach this domain on port 80 from the internet. Issuing the certificate takes about a minute.',
    )
  if (certificate !== null && held?.trusted === false) {
    if (held.validTo.getTime() < now)
      return says('bad', 'Certificate expired', clues.complaint ?? 'Check Traefik’s logs.', more)
    return certificate.staging
      ? says(
          'warn',
          'Staging certificate',
          'Browsers do not trust it. Turn off staging in Traefik’s settings.',
          more,
        )
      : says('warn', 'Certificate not trusted', `It was issued by ${certificate.issuer}.`, more)
  }
  return says('ok', code === 401 ? 'Asks for a password' : `Responds with ${code}`, '', more)
}

type Reason = [text: string, hint: string]

/** A published port refuses connections if the app is not listening or if the routing mesh is broken. */
function whyRefused(site: Site, { listeners }: Clues, node: string): Reason {
  const { app, port, url } = site
  if (listeners?.some((each) => each.port === port && !each.isLocal) !== true)
    return whyUnanswered(site, listeners, `${node} refused the connection`)
  return [
    `${node} is not forwarding requests`,
    `${app} is listening on port ${port}, but port ${url.port} on ${node} is not responding. Docker’s routing mesh needs the ip_vs kernel module on that node.`,
  ]
}

/** @param symptom the observed failure, such as "Traefik returned 502" */
function whyUnanswered({ app, port }: Site, listeners: readonly Listening[] | null, seen: string): Reason {
  const text = `${app} is not responding on port ${port}`
  if (listeners === null)
    return [text, `${seen}. Check that the app listens on that port on all addresses (0.0.0.0).`]
  if (listeners.length === 0) return [text, 'It is not listening on any port. Check its logs.']
  const own = listeners.find((each) => each.port === port)
  if (own?.isLocal === true)
    return [
      text,
      'It listens only on 127.0.0.1, which is unreachable from outside the container. Have it listen on 0.0.0.0.',
    ]
  if (own?.address !== undefined)
    return [text, `It listens only on ${own.address}, its address on one network. Have it listen on 0.0.0.0.`]
  if (own !== undefined) return [text, `It listens on that port, but ${seen}. Check its logs.`]
  const others = listed(listeners.map((each) => String(each.port)))
  return [text, `It listens on port ${others}. Change the app’s port, or have it listen on $PORT.`]
}

const isPrivate = (address: string): boolean =>
  /^(?:10\.|127\.|192\.168\.|172\.(?:1[6-9]|2\d|3[01])\.|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.|f[cd])/i.test(
    address,
  )
