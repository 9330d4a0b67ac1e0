// Reads tags and digests directly from a registry's HTTP API. The Engine API cannot list tags, and its manifest
// requests count against Docker Hub's pull rate limit.
import { z } from 'zod'
import { AppError } from '#shared/errors.ts'
import { optionFix } from '#shared/fix.ts'
import { withTimeout } from '#shared/util/withTimeout.ts'
import { isLoopbackHost } from '#shared/util/loopback.ts'
import type { RegistryAuthConfig } from '#core/images/credentials.ts'

export interface Repository {
  /** For example, `docker.io` or `registry.example.com:5000`. */
  readonly registry: string
  /** For example, `library/nginx`. */
  readonly path: string
}

/**
 * Each method can throw AppError `registry.refused`, `registry.unreachable` or `timeout`. The errors never contain a
 * password or token.
 */
export interface RegistryReader {
  /**
   * Lists all tags, across all result pages. Some registries list old tags first, so a partial list could
   * miss the newest version.
   */
  tags(repository: Repository, credentials: RegistryAuthConfig | null, signal: AbortSignal): Promise<string[]>
  /** Returns null if the registry does not report a digest. */
  digest(
    repository: Repository,
    tag: string,
    credentials: RegistryAuthConfig | null,
    signal: AbortSignal,
  ): Promise<string | null>
  /** The build time in epoch milliseconds, or null if unknown. Each call counts against Docker Hub's pull limit. */
  builtAt(
    repository: Repository,
    tag: string,
    credentials: RegistryAuthConfig | null,
    signal: AbortSignal,
  ): Promise<number | null>
}

const TIMEOUT_MS = 20_000
const MAX_TAG_PAGES = 1000
const tagList = z.object({ tags: z.array(z.string()).nullish() })
const tokenResponse = z.object({ token: z.string().nullish(), access_token: z.string().nullish() })
const reference = z.object({ digest: z.string().regex(/^\w+:\w+$/) })
const manifest = z.object({ config: reference.optional(), manifests: z.array(reference).optional() })
const imageConfig = z.object({ created: z.string().nullish() })
const manifests = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ')

/** Uses only HTTPS, so that credentials are never sent in plain text. */
export function createRegistryReader(fetchFn: typeof fetch = fetch): RegistryReader {
  /** Returns a function that sends requests for one repository, and reuses its token until the registry refuses it. */
  const openSession = (
    { registry, path }: Repository,
    credentials: RegistryAuthConfig | null,
    signal: AbortSignal,
  ) => {
    let authHeader: string | null = null
    return async (url: URL, method: 'GET' | 'HEAD', accept?: string): Promise<Response> => {
      const deadline = withTimeout(signal, TIMEOUT_MS)
      const send = (to: URL, init: RequestInit): Promise<Response> =>
        fetchFn(to, { ...init, signal: deadline })
      const request = (): Promise<Response> =>
        send(url, {
          method,
          headers: {
            ...(accept !== undefined && { accept }),
            ...(authHeader !== null && { authorization: authHeader }),
          },
        })
      try {
        let response = await request()
        const challenge = response.headers.get('www-authenticate') ?? ''
        if (response.status === 401 && challenge !== '') {
          authHeader = await authorize(challenge, { registry, path }, credentials, send)
          response = await request()
        }
        if (response.ok) return response
        if ([401, 403].includes(response.status) || (response.status === 404 && credentials === null))
          throw accessDeniedError(registry, credentials)
        throw new AppError(
          'registry.unreachable',
          `${registry} responded with HTTP status ${response.status}.`,
        )
      } catch (error) {
        signal.throwIfAborted()
        if (error instanceof AppError) throw error
        if (deadline.aborted)
          throw new AppError('timeout', `${registry} did not respond within ${TIMEOUT_MS / 1000} s.`)
        throw new AppError('registry.unreachable', `${registry} cannot be reached from this computer.`, {
          cause: error,
        })
      }
    }
  }
  return {
    tags: async (repository, credentials, signal) => {
      const request = openSession(repository, credentials, signal)
      const found: string[] = []
      let url = new URL(`${addressOf(repository)}/tags/list?n=1000`)
      for (let page = 0; page < MAX_TAG_PAGES; page++) {
        const response = await request(url, 'GET')
        for (const tag of tagList.parse(await response.json()).tags ?? []) found.push(tag)
        const next = /<([^>]+)>;\s*rel="?next"?/.exec(response.headers.get('link') ?? '')?.[1]
        if (next === undefined) return found
        const nextUrl = new URL(next, url)
        // Never follow a pagination link to another origin, because the request would send the credentials
        // there.
        if (nextUrl.origin !== url.origin || nextUrl.href === url.href) break
        url = nextUrl
      }
      throw new AppError(
        'registry.unreachable',
        `Only the first ${found.length} tags of ${repository.registry}/${repository.path} could be read, so the newest version is unknown.`,
        { hint: 'Look up the newest tag in the registry, and enter it yourself.' },
      )
    },
    digest: async (repository, tag, credentials, signal) => {
      const url = new URL(`${addressOf(repository)}/manifests/${encodeURIComponent(tag)}`)
      const response = await openSession(repository, credentials, signal)(url, 'HEAD', manifests)
      return response.headers.get('docker-content-digest')
    },
    builtAt: async (repository, tag, credentials, signal) => {
      const request = openSession(repository, credentials, signal)
      const read = async (path: string): Promise<unknown> =>
        (await request(new URL(`${addressOf(repository)}/${path}`), 'GET', manifests)).json()
      const top = manifest.parse(await read(`manifests/${encodeURIComponent(tag)}`))
      const [platform] = top.manifests ?? []
      const { config } =
        platform === undefined ? top : manifest.parse(await read(`manifests/${platform.digest}`))
      if (config === undefined) return null
      const builtAt = Date.parse(imageConfig.parse(await read(`blobs/${config.digest}`)).created ?? '')
      // Ignore the placeholder dates (1970 or 1980) that reproducible builds use.
      return builtAt > Date.UTC(2013, 0) ? builtAt : null
    },
  }
}

function addressOf({ registry, path }: Repository): string {
  const host = registry === 'docker.io' ? 'registry-1.docker.io' : registry
  if (isLoopbackHost(host.replace(/:\d+$/, '')))
    throw new AppError(
      'registry.unreachable',
      `${registry} is a loopback address that only the nodes can reach.`,
    )
  return `https://${host}/v2/${path}`
}

/** Builds the Authorization header (Bearer or Basic) that the registry's WWW-Authenticate challenge requests. */
async function authorize(
  challenge: string,
  { registry, path }: Repository,
  credentials: RegistryAuthConfig | null,
  send: (url: URL, init: RequestInit) => Promise<Response>,
): Promise<string> {
  const basic =
    credentials?.username === undefined || credentials.password === undefined
      ? null
      : `Basic ${Buffer.from(`${credentials.username}:${credentials.password}`).toString('base64')}`
  if (!/^bearer /i.test(challenge)) return basic ?? ''
  const challengeParams = new Map(
    [...challenge.matchAll(/(\w+)="([^"]*)"/g)].map(([, key = '', value = '']) => [key, value]),
  )
  const url = new URL(challengeParams.get('realm') ?? '')
  if (url.protocol !== 'https:') throw new Error('the registry’s token server does not use HTTPS')
  const service = challengeParams.get('service')
  const tokenParams = new URLSearchParams({
    ...(service === undefined ? {} : { service }),
    scope: challengeParams.get('scope') ?? `repository:${path}:pull`,
  })
  const response = credentials?.identitytoken
    ? await send(url, {
        method: 'POST',
        body: new URLSearchParams([
          ...tokenParams,
          ['grant_type', 'refresh_token'],
          ['refresh_token', credentials.identitytoken],
          ['client_id', 'swarmdeck'],
        ]),
      })
    : await send(new URL(`?${new URLSearchParams([...url.searchParams, ...tokenParams])}`, url), {
        headers: basic === null ? {} : { authorization: basic },
      })
  if (response.status === 429 || response.status >= 500)
    throw new AppError(
      'registry.unreachable',
      `The token server of ${registry} responded with HTTP status ${response.status}.`,
      { hint: 'Try again later.' },
    )
  if (!response.ok) return ''
  const { token, access_token: accessToken } = tokenResponse.parse(await response.json())
  return `Bearer ${token ?? accessToken ?? ''}`
}

const accessDeniedError = (registry: string, credentials: RegistryAuthConfig | null): AppError =>
  credentials === null
    ? new AppError('registry.refused', `${registry} requires credentials.`, {
        hint: 'Save credentials for the registry.',
        fixes: [optionFix('registryCredentials')],
      })
    : new AppError('registry.refused', `${registry} rejected your credentials.`)
