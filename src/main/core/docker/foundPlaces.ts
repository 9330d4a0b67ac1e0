// Discovers endpoints on this computer: local sockets, DOCKER_HOST, Docker contexts and hosts in ~/.ssh/config.
import { stat } from 'node:fs/promises'
import { join } from 'node:path'
import {
  endpoint as endpointSchema,
  type Endpoint,
  type FoundPlace,
} from '../../../shared/model/connection.ts'
import { readDockerContexts, readDockerHost } from './dockerContexts.ts'
import { addressOf, sshTarget } from '../endpoints/endpoint.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import { configuredOptions, namedHosts, osLogin } from '../ssh/sshConfig.ts'

type Facts = Pick<LinkDeps, 'homeDir' | 'env' | 'platform'>
type SavedAs = (endpoint: Endpoint) => string | null

/**
 * Lists existing local sockets first, then DOCKER_HOST, contexts and SSH hosts. Opens no connections.
 * @param savedAs returns the ID of the saved connection for an endpoint, if there is one
 */
export async function findPlaces(deps: Facts, savedAs: SavedAs): Promise<FoundPlace[]> {
  const [local, environment, contexts, hosts] = await Promise.all([
    localEngines(deps, savedAs),
    readDockerHost(deps),
    readDockerContexts(deps),
    sshPlaces(deps, savedAs),
  ])
  // Like the Docker CLI, treat DOCKER_HOST as a context.
  const named = environment === null ? [] : [place('context', 'DOCKER_HOST', environment, savedAs)]
  const ofContexts = contexts.map(({ name, endpoint }) => place('context', name, endpoint, savedAs))
  const seen = new Set<string>()
  return [...local, ...named, ...ofContexts, ...hosts].filter((each) => {
    const key = `${each.source === 'local' ? 'context' : each.source} ${each.address}`
    return !seen.has(key) && seen.add(key)
  })
}

async function localEngines(deps: Facts, savedAs: SavedAs): Promise<FoundPlace[]> {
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
  const present = await Promise.all(
    candidates.map(({ socket }) =>
      stat(socket).then(
        (facts) => deps.platform === 'win32' || facts.isSocket(),
        () => false,
      ),
    ),
  )
  return candidates
    .filter((_, index) => present[index])
    .map(({ name, socket }) => place('local', name, { kind: 'local', socket }, savedAs))
}

/** Skips Git hosts. Hosts are saved by their alias, as passed to `ssh`, and shown with the resolved address. */
async function sshPlaces(deps: Facts, savedAs: SavedAs): Promise<FoundPlace[]> {
  const places: FoundPlace[] = []
  for (const { alias, options } of await namedHosts(deps)) {
    const hop = await hopTo(alias, deps)
    if (hop.user === 'git') continue
    const [jump = 'none'] = options.get('proxyjump') ?? []
    const jumps = jump.toLowerCase() === 'none' ? [] : jump.split(',').map((each) => hopTo(each.trim(), deps))
    const found = endpointSchema.safeParse({ kind: 'ssh', host: alias, user: hop.user })
    const shown = endpointSchema.safeParse({ kind: 'ssh', ...hop, jump: await Promise.all(jumps) })
    if (!found.success) continue
    const { data } = shown.success ? shown : found
    places.push({
      ...place('sshConfig', alias, found.data, savedAs),
      address: addressOf(data),
      // Earlier versions saved the address.
      savedAs: savedAs(found.data) ?? savedAs(data),
    })
  }
  return places
}

async function hopTo(target: string, deps: Facts): Promise<{ host: string; port: number; user: string }> {
  const { host, port, user } = sshTarget(target)
  const options = await configuredOptions(host, deps)
  const one = (name: string): string | undefined => options.get(name)?.[0]
  return {
    host: (one('hostname') ?? host).replaceAll('%h', host),
    port: port ?? Number(one('port') ?? 22),
    user: user ?? one('user') ?? osLogin(deps),
  }
}

const place = (
  source: FoundPlace['source'],
  name: string,
  endpoint: Endpoint,
  savedAs: SavedAs,
): FoundPlace => ({
  source,
  name,
  address: addressOf(endpoint),
  endpoint,
  savedAs: savedAs(endpoint),
})
