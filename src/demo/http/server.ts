// The simulated engine's HTTP server. It sets the common headers, dispatches to routes and formats errors like Docker.
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { createServer } from 'node:http'
import { pipeline, Readable } from 'node:stream'
import { z } from 'zod'
import { demoNodeHeader } from '#shared/swarm/demoNode.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { DockerApiError } from '../dockerApiError.ts'
import { engineVersion } from '../seed/nodes.ts'
import type { Simulation } from '../simulation.ts'
import { MAX_API_VERSION } from './systemResponses.ts'
import { writeRoutes } from './writeRoutes.ts'
import { buildRoutes } from './buildRoutes.ts'
import { containerRoutes } from './containerRoutes.ts'
import { eventRoutes } from './events.ts'
import { execRoutes, startTerminal } from './execRoutes.ts'
import { hostRoutes } from './containerListRoutes.ts'
import { imageRoutes } from './imageRoutes.ts'
import { logRoutes } from './logs.ts'
import { readRoutes } from './readRoutes.ts'
import type { Route, RouteResponse } from './router.ts'
import { readBody, createRouter } from './router.ts'
import { secretRoutes } from './secretRoutes.ts'
import { statsRoutes } from './statsRoutes.ts'
import { needsManager, notManager, swarmRoutes } from './swarmRoutes.ts'
import { getDefaultNode } from './dockerResponses.ts'
import { volumeRoutes } from './volumeRoutes.ts'
import { firewallRoutes } from './firewallRoutes.ts'

const authBodySchema = z.looseObject({
  username: z.string().optional(),
  password: z.string().optional(),
  identitytoken: z.string().optional(),
  serveraddress: z.string().default('https://index.docker.io/v1/'),
})
const DEMO_REGISTRY = 'registry.example.com'

/**
 * POST /auth. The demo's own registry accepts any password except `wrong`. All other registries are
 * unreachable, so that made-up credentials are never saved for a real registry.
 */
const registryRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/auth',
    handle: async ({ body }) => {
      const { serveraddress, password } = await body(authBodySchema)
      const host = serveraddress.replace(/^https?:\/\//, '').replace(/\/.*$/, '')
      if (host !== DEMO_REGISTRY)
        throw new DockerApiError(
          500,
          `Get "https://${host}/v2/": dial tcp: lookup ${host}: no such host (the demo reaches ${DEMO_REGISTRY} only)`,
        )
      if (password === 'wrong')
        throw new DockerApiError(
          401,
          `Get "https://${host}/v2/": unauthorized: authentication required (the demo accepts any other password)`,
        )
      return { json: { Status: 'Login Succeeded', IdentityToken: '' } }
    },
  },
]

/** Returns a server that is not listening yet. It advances the simulation to `now()` before each request. */
export function createEngineServer(simulation: Simulation, now: () => number): Server {
  const ping: Route = {
    method: 'GET',
    path: '/_ping',
    handle: ({ response }) => {
      response.setHeader('Cache-Control', 'no-cache, no-store, must-revalidate')
      response.setHeader('Pragma', 'no-cache')
      response.setHeader('Builder-Version', '2')
      response.setHeader('Swarm', simulation.cluster.swarm.left ? 'inactive' : 'active/manager')
      response.setHeader('Content-Type', 'text/plain; charset=utf-8')
      response.end('OK')
      return 'streamed'
    },
  }
  const find = createRouter([
    ping,
    ...logRoutes,
    ...eventRoutes,
    ...writeRoutes,
    ...statsRoutes,
    ...firewallRoutes,
    ...containerRoutes,
    ...hostRoutes,
    ...imageRoutes,
    ...buildRoutes,
    ...execRoutes,
    ...volumeRoutes,
    ...secretRoutes,
    ...registryRoutes,
    ...swarmRoutes,
    ...readRoutes,
  ])
  const handleRequest = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const url = new URL(request.url ?? '/', 'http://engine')
    response.setHeader('Api-Version', MAX_API_VERSION)
    response.setHeader('Docker-Experimental', 'false')
    response.setHeader('Ostype', 'linux')
    response.setHeader('Server', `Docker/${engineVersion} (linux)`)
    const { handle, params } = find(request.method ?? 'GET', url.pathname)
    simulation.advance(now())
    if (simulation.cluster.swarm.left && needsManager(url.pathname.replace(/^\/v[\d.]+/, '')))
      throw notManager()
    const { cluster } = simulation
    const nodeId = request.headers[demoNodeHeader]
    const result = await handle({
      simulation,
      localNode: typeof nodeId === 'string' ? cluster.nodes.get(nodeId) : getDefaultNode(cluster),
      request,
      response,
      params,
      query: url.searchParams,
      body: (schema) => readBody(request, schema),
    })
    if (result !== 'streamed') send(response, result)
  }
  const server = createServer((request, response) => {
    handleRequest(request, response).catch((error: unknown) => {
      if (response.headersSent) {
        response.destroy()
        return
      }
      const status = error instanceof DockerApiError ? error.status : 500
      const message = errorMessage(error)
      send(response, { status, json: { message } })
    })
  })
  server.on('upgrade', (request, socket, head) => startTerminal(simulation.cluster, request, socket, head))
  // Like Docker, never close idle connections.
  server.keepAliveTimeout = 0
  return server
}

function send(response: ServerResponse, { status = 200, json, raw }: RouteResponse): void {
  if (raw !== undefined && typeof raw !== 'string') {
    response.writeHead(status, { 'Content-Type': 'application/json' })
    // Ignore errors from clients that disconnect early.
    pipeline(Readable.from(raw), response, () => {})
    return
  }
  const text = raw ?? (json === undefined ? '' : `${JSON.stringify(json)}\n`)
  if (text !== '') response.setHeader('Content-Type', 'application/json')
  response.writeHead(status, status === 204 ? {} : { 'Content-Length': Buffer.byteLength(text) })
  response.end(text)
}
