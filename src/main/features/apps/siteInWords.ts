// What a visitor of an app's address gets, in words: what is wrong between the domain and the app, and the remedy. Pure.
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
  /** On which the app should listen. */
  readonly port: number
  readonly url: URL
  /** Whether a task of it takes requests. */
  readonly isRunning: boolean
  readonly nodes: readonly Place[]
  /** The Traefik that routes the domain; null where the address is a published port. */
  readonly proxy: {
    readonly name: string
    /** Where it takes requests; none where it does not run. */
    readonly places: readonly Place[]
    readonly staging: boolean
    /** Its engine refuses it, so that it finds no service. */
    readonly isTooOld: boolean
  } | null
}

/** What was found out besides, where the answer asked for it; null: not asked, or not known. */
export interface Clues {
  /** Whether the swarm's own Traefik has the certificate that the domain answered with. */
  readonly isOurs: boolean | null
  readonly listeners: readonly Listening[] | null
  /** Of Traefik about this domain or app, from its log. */
  readonly complaint: string | null
}
export const noClues: Clues = { isOurs: null, listeners: null, complaint: null }

export const noCertificate = 'No certificate yet'

const isDefault = ({ subject }: Pick<Certificate, 'subject'>): boolean =>
  /TRAEFIK DEFAULT CERT/i.test(subject)
/** Nothing answered in the app's place: Traefik did. */
export const isUnanswered = (code: number): boolean => code === 502 || code === 504

const day = 24 * 60 * 60_000
/** Traefik's own default, for certificates of 90 days. */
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
      ? ` ${target.address} is private: use the public address that leads to it.`
      : ''
  if (proxy !== null && proxy.places.length === 0)
    return says('bad', `${proxy.name} does not run`, 'Nothing takes requests for this domain.')
  if (heard.kind === 'noRecord')
    return says(
      'bad',
      'No DNS record',
      `Create one that leads to ${target?.hostname ?? 'the swarm'}.${behind}`,
      {
        record,
      },
    )
  if (heard.kind === 'dns')
    return says(
      'warn',
      'Not known without DNS',
      `This computer cannot look up names now, so it cannot tell where ${hostname} leads.`,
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
      `${hostname} leads to ${address}${node === undefined ? ', which is no node of this swarm' : ''}; ${proxy?.name ?? ''} runs on ${listed((proxy?.places ?? []).map((place) => place.hostname))}.${behind}`,
      { record },
    )
  if (heard.kind !== 'answer') {
    if (isElsewhere) return elsewhere()
    if (proxy === null && !site.isRunning)
      return says('warn', 'No task runs', `This address answers once a task of ${site.app} runs.`)
    if (proxy === null && heard.kind === 'refused') return says('bad', ...whyRefused(site, clues, leadsTo))
    if (heard.kind === 'refused')
      return says(
        'bad',
        `Nothing listens on port ${port}`,
        `${leadsTo} refuses the connection. ${proxy?.name ?? ''} may still be starting, or publish other ports.`,
      )
    return says(
      'bad',
      `No answer on port ${port}`,
      `${leadsTo} ${heard.kind === 'silent' ? 'does not answer' : 'cannot be reached'} from here. Does a firewall block the port?`,
    )
  }

  const { code, certificate: held, isPlain404 } = heard
  // Behind a router or a load balancer, the certificate tells whether it leads here all the same.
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
    return says('bad', ...whyUnanswered(site, clues.listeners, `Traefik says ${code}`), more)
  if (code === 503)
    return says('bad', 'No task takes requests', 'No task runs, or none is healthy yet.', more)
  if (code >= 500) return says('bad', `Answers with ${code}`, 'The app’s logs may say why.', more)
  if (isPlain404 && proxy?.isTooOld === true)
    return says(
      'bad',
      'Traefik is too old',
      `Docker Engine 29 refuses it, so it finds no service. Update ${proxy.name} to 3.6.1 or newer.`,
      more,
    )
  if (isPlain404 && proxy !== null && clues.complaint !== null)
    return says('bad', 'Traefik refuses the route', clues.complaint, more)
  if (isPlain404 && proxy !== null)
    return says(
      'warn',
      'Traefik has no route yet',
      'It reads new labels within 15 seconds. If this stays, the app itself has no such page.',
      more,
    )
  if (held !== null && isDefault(held))
    return says(
      'warn',
      noCertificate,
      clues.complaint ??
        'Let’s Encrypt must reach this domain on port 80 from the internet. That takes a minute.',
    )
  if (certificate !== null && held?.trusted === false) {
    if (held.validTo.getTime() < now)
      return says('bad', 'Certificate expired', clues.complaint ?? 'Traefik’s logs may say why.', more)
    return certificate.staging
      ? says(
          'warn',
          'Staging certificate',
          'Browsers refuse it: turn off staging in Traefik’s settings.',
          more,
        )
      : says('warn', 'Certificate not trusted', `It was issued by ${certificate.issuer}.`, more)
  }
  return says('ok', code === 401 ? 'Asks for a password' : `Answers with ${code}`, '', more)
}

type Reason = [text: string, hint: string]

/** Docker's routing mesh passes a published port on: it refuses where the app does, and where it is broken itself. */
function whyRefused(site: Site, { listeners }: Clues, node: string): Reason {
  const { app, port, url } = site
  if (listeners?.some((each) => each.port === port && !each.isLocal) !== true)
    return whyUnanswered(site, listeners, `${node} refuses the connection`)
  return [
    `${node} does not pass requests on`,
    `${app} runs and listens on port ${port}, but nothing answers on port ${url.port} of ${node}. Docker’s routing mesh needs the kernel module ip_vs there.`,
  ]
}

/** @param seen what came instead of an answer */
function whyUnanswered({ app, port }: Site, listeners: readonly Listening[] | null, seen: string): Reason {
  const text = `${app} does not answer on port ${port}`
  if (listeners === null) return [text, `${seen}. Does the app listen there, on all addresses (0.0.0.0)?`]
  if (listeners.length === 0) return [text, 'It listens on no port. Its logs may say why.']
  const own = listeners.find((each) => each.port === port)
  if (own?.isLocal === true)
    return [text, 'It listens on 127.0.0.1 only, where nobody else gets. Have it listen on 0.0.0.0.']
  if (own?.address !== undefined)
    return [
      text,
      `It listens on ${own.address} only, the address of one of its networks. Have it listen on all, 0.0.0.0.`,
    ]
  if (own !== undefined) return [text, `It listens there, but ${seen}. Its logs may say why.`]
  const others = listed(listeners.map((each) => String(each.port)))
  return [text, `It listens on port ${others}. Change the app’s port, or have it listen on $PORT.`]
}

/** Reached from its own network only. */
const isPrivate = (address: string): boolean =>
  /^(?:10\.|127\.|192\.168\.|172\.(?:1[6-9]|2\d|3[01])\.|100\.(?:6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.|f[cd])/i.test(
    address,
  )
