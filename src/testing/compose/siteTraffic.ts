// Sends five requests a second to a site that responds with its version.
import http from 'node:http'
import https, { type RequestOptions } from 'node:https'
import { text } from 'node:stream/consumers'

const REQUEST_INTERVAL_MS = 200
const REQUEST_TIMEOUT_MS = 10_000

export interface Visit {
  /** From `performance.now()`. */
  readonly sentAt: number
  readonly response: string
}

/** Traefik has only its default certificate in a lab. */
export const httpsSite = (domain: string, target: RequestOptions): RequestOptions => ({
  ...target,
  protocol: 'https:',
  servername: domain,
  headers: { host: domain },
  rejectUnauthorized: false,
})

/** Resolves to the version that responded, or to the error. */
export const requestVersion = (site: RequestOptions): Promise<string> =>
  new Promise<string>((resolve, reject) => {
    const options = {
      agent: false,
      ...site,
      path: '/version',
      signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
    }
    const { get } = site.protocol === 'https:' ? https : http
    get(options, (response) =>
      resolve(text(response).then((body) => (response.statusCode === 200 ? body : `${response.statusCode}`))),
    ).on('error', reject)
  }).catch(String)

/** A response from a broken version counts as lost too. */
export const isLost = ({ response }: Visit): boolean => !/^v\d+$/.test(response)

export function startTraffic(site: RequestOptions) {
  const visits: Promise<Visit>[] = []
  const timer = setInterval(() => {
    const sentAt = performance.now()
    visits.push(requestVersion(site).then((response) => ({ sentAt, response })))
  }, REQUEST_INTERVAL_MS)
  return {
    /** Resolves to the visits since the last call, in the order in which they were sent. */
    take: () => Promise.all(visits.splice(0)),
    stop: () => clearInterval(timer),
  }
}
