// Discovers endpoints on this computer: local sockets, DOCKER_HOST, Docker contexts and hosts in ~/.ssh/config.
import { realpath, stat } from 'node:fs/promises'
import { join } from 'node:path'
import {
  endpoint as endpointSchema,
  type Endpoint,
  type DiscoveredEndpoint,
} from '#shared/model/connection.ts'
import { findDesktopTool } from '#shared/swarm/capabilities.ts'
import { readDockerContexts, readDockerHost } from './dockerContexts.ts'
import { addressOf, parseSshTarget } from '../../dockerEndpoints/endpoint.ts'
import type { TransportDeps } from '../../dockerEndpoints/transportDeps.ts'
import { configuredOptions, listNamedHosts, getOsUsername } from '../../ssh/sshConfig.ts'

type DiscoveryDeps = Pick<TransportDeps, 'homeDir' | 'env' | 'platform'>
type FindSavedConnection = (endpoint: Endpoint) => string | null

/**
 * Lists existing local sockets first, then DOCKER_HOST, contexts and SSH hosts. Opens no connections.
 * @param savedAs returns the ID of the saved connection for an endpoint, if there is one
 */
export async function discoverEndpoints(
  deps: DiscoveryDeps,
  savedAs: FindSavedConnection,
): Promise<DiscoveredEndpoint[]> {
  const [local, environment, contexts, hosts] = await Promise.all([
    findLocalEngines(deps, savedAs),
    readDockerHost(deps),
    readDockerContexts(deps),
    findSshHosts(deps, savedAs),
  ])
  // Like the Docker CLI, treat DOCKER_HOST as a context.
  const fromEnvironment =
    environment === null ? [] : [toDiscovered('context', 'DOCKER_HOST', environment, savedAs)]
  const fromContexts = contexts.map(({ name, endpoint }) =>
    toDiscovered('context', findDesktopTool(endpoint) ?? name, endpoint, savedAs),
  )
  const seen = new Set<string>()
  return [...local, ...fromEnvironment, ...fromContexts, ...hosts].filter((each) => {
    const key = `${each.source === 'local' ? 'context' : each.source} ${each.address}`
    return !seen.has(key) && seen.add(key)
  })
}

async function findLocalEngines(
  deps: DiscoveryDeps,
  savedAs: FindSavedConnection,
): Promise<DiscoveredEndpoint[]> {
  const runtime =
    deps.env['XDG_RUNTIME_DIR'] ??
    (deps.platform === 'linux' ? `/run/user/${process.getuid?.() ?? ''}` : null)
  const candidates =
    deps.platform === 'win32'
      ? [{ name: 'This computer', socket: '//./pipe/docker_engine' }]
      : [
          { name: 'This computer', socket: '/var/run/docker.sock' },
          ...(runtime ? [{ name: 'This computer, rootless', socket: join(runtime, 'docker.sock') }] : []),
          { name: 'Docker Desktop', socket: join(deps.homeDir, '.docker', 'run', 'docker.sock') },
        ]
  const exists = await Promise.all(
    candidates.map(({ socket }) =>
      stat(socket).then(
        (stats) => deps.platform === 'win32' || stats.isSocket(),
        () => false,
      ),
    ),
  )
  const found = candidates
    .filter((_, index) => exists[index])
    .map(async ({ name, socket }) => {
      // On a Mac, the default socket is a link to the socket of Docker Desktop or a similar tool.
      const link = { kind: 'local', socket } as const
      const target = { ...link, socket: await realpath(socket).catch(() => socket) }
      const tool = savedAs(link) === null ? findDesktopTool(target) : null
      return toDiscovered('local', tool ?? name, tool === null ? link : target, savedAs)
    })
  return Promise.all(found)
}

/**
 * Lists the hosts in the SSH config, except Git servers. Each endpoint stores the host's alias, but displays
 * the resolved address.
 */
async function findSshHosts(
  deps: DiscoveryDeps,
  savedAs: FindSavedConnection,
): Promise<DiscoveredEndpoint[]> {
  const endpoints: DiscoveredEndpoint[] = []
  for (const { alias, options } of await listNamedHosts(deps)) {
    const hop = await resolveHop(alias, deps)
    if (hop.user === 'git') continue
    const [jump = 'none'] = options.get('proxyjump') ?? []
    const jumps =
      jump.toLowerCase() === 'none' ? [] : jump.split(',').map((each) => resolveHop(each.trim(), deps))
    const byAlias = endpointSchema.safeParse({ kind: 'ssh', host: alias, user: hop.user })
    const byAddress = endpointSchema.safeParse({ kind: 'ssh', ...hop, jump: await Promise.all(jumps) })
    if (!byAlias.success) continue
    const { data } = byAddress.success ? byAddress : byAlias
    endpoints.push({
      ...toDiscovered('sshConfig', alias, byAlias.data, savedAs),
      address: addressOf(data),
      // Also match by address, because earlier releases saved the address instead of the alias.
      savedAs: savedAs(byAlias.data) ?? savedAs(data),
    })
  }
  return endpoints
}

async function resolveHop(
  target: string,
  deps: DiscoveryDeps,
): Promise<{ host: string; port: number; user: string }> {
  const { host, port, user } = parseSshTarget(target)
  const options = await configuredOptions(host, deps)
  const getOption = (name: string): string | undefined => options.get(name)?.[0]
  return {
    host: (getOption('hostname') ?? host).replaceAll('%h', host),
    port: port ?? Number(getOption('port') ?? 22),
    user: user ?? getOption('user') ?? getOsUsername(deps),
  }
}

const toDiscovered = (
  source: DiscoveredEndpoint['source'],
  name: string,
  endpoint: Endpoint,
  savedAs: FindSavedConnection,
): DiscoveredEndpoint => ({
  source,
  name,
  address: addressOf(endpoint),
  endpoint,
  savedAs: savedAs(endpoint),
})
