// Serves pages, WebSockets, the REST API and metrics on one port. Requests need valid Host and Origin headers
// and, except for pages, a token. Git webhooks are verified by their signature instead.
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { hostname } from 'node:os'
import { contract, type Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { asAppError } from '#shared/rpc/dispatch.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { serve } from '#shared/rpc/server.ts'
import type { ReceiveWebhook } from '../features/apps/index.ts'
import type { Log } from '#core/deps.ts'
import type { Assets } from './assets.ts'
import { scrape } from './prometheus.ts'
import { isHostAllowed, isLoopback, isOriginAllowed } from './originChecks.ts'
import { handleRestRequest } from './rest/handleRestRequest.ts'
import { sendError } from './rest/response.ts'
import {
  parseBearerToken,
  tokensMatch,
  type TokenStore,
  type TokenSession,
} from '../features/accessTokens/index.ts'
import { handleWebhook, parseWebhookPath } from './webhookRoute.ts'
import { acceptWebSocketTransports, rejectUpgrade } from './webSocketTransport.ts'
import { readDesktopUser } from '#core/platform/desktopUser.ts'

export interface WebHostOptions {
  readonly handlers: Handlers
  readonly assets: Assets
  /** The startup token, which grants full access. */
  readonly token: string
  /** Authenticates personal access tokens. */
  readonly people?: Pick<TokenStore, 'authenticate'>
  readonly receiveWebhook?: ReceiveWebhook
  /** The address and port to listen on. Port 0 picks any free port. */
  readonly listen: string
  readonly port: number
  /** The OS user name, for the audit log. */
  readonly user: string
  readonly log: Log
  /** The page to open on a first visit, such as `/c/demo/overview`. Defaults to the welcome page. */
  readonly startPage?: string
}

export interface WebHost {
  readonly port: number
  /** Such as `http://127.0.0.1:7780/`. */
  readonly address: string
  close(): Promise<void>
}

/** Resolves once the browser host is listening. Rejects with errors such as EADDRINUSE or EACCES. */
export async function startWebHost(options: WebHostOptions): Promise<WebHost> {
  const { handlers, token, listen, user, log } = options
  const logInternalError = (method: string, error: unknown): void =>
    log('error', `${method} failed`, { error })
  const clientOf = (caller: TokenSession['caller']) =>
    localClient(contract, handlers, { via: 'rest', ...caller }, { onInternalError: logInternalError })
  const allowedHostnames = new Set([listen.toLowerCase(), hostname().toLowerCase()])
  const identifyOwner = ({ headers }: IncomingMessage) => {
    const name = readDesktopUser(headers)
    return name === null ? { user } : { user: name, author: name }
  }
  const authenticate = (
    presentedToken: string,
    request: IncomingMessage,
    disconnect: () => void,
  ): TokenSession | null =>
    tokensMatch(presentedToken, token)
      ? { caller: identifyOwner(request), leave: () => {} }
      : (options.people?.authenticate(presentedToken, describeClient(request), disconnect) ?? null)
  const transports = acceptWebSocketTransports(authenticate, (transport, { caller }) => {
    serve(contract, handlers, transport, { via: 'browser', ...caller }, { onInternalError: logInternalError })
  })
  const hasAllowedOrigin = ({ headers }: IncomingMessage): boolean =>
    isHostAllowed(headers.host, allowedHostnames, listen) && isOriginAllowed(headers.origin, headers.host)

  const server = createServer((request, response) => {
    handleRequest(request, response).catch((error: unknown) => {
      log('error', 'A request failed', { error })
      sendError(response, asAppError(error, 'this request'))
    })
  })
  server.on('upgrade', (request, socket, head) => {
    if (!hasAllowedOrigin(request)) return rejectUpgrade(socket, '403 Forbidden')
    if (pathOf(request) !== '/wire') return rejectUpgrade(socket, '404 Not Found')
    transports.upgrade(request, socket, head)
  })

  async function handleRequest(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const webhookConnectionId = parseWebhookPath(pathOf(request))
    if (webhookConnectionId !== null && options.receiveWebhook !== undefined)
      return handleWebhook(options.receiveWebhook, webhookConnectionId, request, response)
    if (!hasAllowedOrigin(request)) return sendError(response, originError(), 403)
    const url = urlOf(request)
    if (url === null) return sendError(response, new AppError('input.invalid', 'The URL is malformed.'))
    const needsToken = /^\/(?:metrics$|api(?:\/|$)|create$|remove$)/.test(url.pathname)
    if (!needsToken) return servePage(options, request, response, url.pathname)
    const presentedToken = parseBearerToken(request.headers.authorization)
    const session =
      presentedToken === null ? null : authenticate(presentedToken, request, () => request.destroy())
    if (session === null) {
      response.setHeader('www-authenticate', 'Bearer')
      return sendError(response, tokenError(presentedToken))
    }
    response.once('close', session.leave)
    const client = clientOf(session.caller)
    if (url.pathname !== '/metrics') return handleRestRequest(client, log, request, response, url)
    const disconnected = new AbortController()
    response.once('close', () => disconnected.abort())
    try {
      const text = await scrape(client, url.searchParams.get('connection'), disconnected.signal)
      response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' }).end(text)
    } catch (error) {
      sendError(response, asAppError(error, '/metrics'))
    }
  }

  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(options.port, listen, () => {
      server.off('error', reject)
      resolve()
    })
  })
  const boundAddress = server.address()
  const port = typeof boundAddress === 'object' && boundAddress !== null ? boundAddress.port : options.port
  return {
    port,
    address: `http://${listen.includes(':') ? `[${listen}]` : listen}:${port}/`,
    close: () =>
      new Promise((resolve) => {
        transports.close()
        server.close(() => resolve())
        server.closeAllConnections()
      }),
  }
}

function servePage(
  { assets, startPage }: WebHostOptions,
  request: IncomingMessage,
  response: ServerResponse,
  path: string,
): void {
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    response.setHeader('allow', 'GET, HEAD')
    return sendError(response, new AppError('rest.methodNotAllowed', `${path} supports only GET and HEAD.`))
  }
  // Redirect a first visit to the start page. Browsers keep the #token fragment across the redirect. Do not
  // redirect a reload, which can be recognized by its Cache-Control header.
  const isFirstVisit = request.url === '/' && request.headers['cache-control'] === undefined
  if (isFirstVisit && startPage !== undefined) {
    const location = `/?page=${encodeURIComponent(startPage)}`
    response.writeHead(302, { location, 'cache-control': 'no-store' }).end()
    return
  }
  const asset = assets(path)
  if (asset === null) return sendError(response, new AppError('rest.unknownRoute', `${path} was not found.`))
  response.writeHead(200, { ...asset.headers, 'content-length': asset.body.length }).end(asset.body)
}

function urlOf(request: IncomingMessage): URL | null {
  const target = request.url ?? ''
  if (!target.startsWith('/')) return null
  return URL.canParse(`http://host${target}`) ? new URL(`http://host${target}`) : null
}

const pathOf = (request: IncomingMessage): string | null => urlOf(request)?.pathname ?? null

const originError = (): AppError =>
  new AppError('rpc.forbidden', 'The request’s Host or Origin header does not match this server.', {
    hint: 'Use the exact address that Swarmdeck printed at startup.',
  })

const tokenError = (presentedToken: string | null): AppError =>
  new AppError(
    'rpc.forbidden',
    presentedToken === null ? 'The token is missing.' : 'The token is invalid, revoked or expired.',
    {
      hint: 'Send the token in the header "Authorization: Bearer TOKEN". Swarmdeck printed the token at startup.',
    },
  )

/** Describes the client of a session for display, such as `Firefox from 10.20.0.40`. */
function describeClient({ headers, socket }: IncomingMessage): string {
  const agent = headers['user-agent'] ?? ''
  const browsers = { Edge: /\bEdg\//, Firefox: /\bFirefox\//, Chrome: /Chrome\//, Safari: /\bSafari\// }
  const clientName = Object.entries(browsers).find(([, pattern]) => pattern.test(agent))?.[0] ?? 'REST'
  const address = (socket.remoteAddress ?? '').replace('::ffff:', '')
  return address === '' || isLoopback(address) ? clientName : `${clientName} from ${address}`
}
