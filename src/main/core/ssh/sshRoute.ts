// Resolves the chain of SSH hops that leads to a host. Like ssh, it applies aliases and jump hosts from the
// user's SSH config.
import { createHash } from 'node:crypto'
import { sshAuth, type SshEndpoint, type SshHop } from '#shared/model/connection.ts'
import { parseSshTarget } from '../dockerEndpoints/endpoint.ts'
import { toKnownHostsName } from './knownHosts.ts'
import type { TransportDeps } from '../dockerEndpoints/transportDeps.ts'
import { resolveSshSettings, type SshSettings } from './sshSettings.ts'

type RouteDeps = Pick<TransportDeps, 'homeDir' | 'env' | 'log'>

interface Address {
  readonly host: string
  readonly port: number
}

/** A hop with its resolved address and its name in known_hosts. */
export interface RouteHop extends Address {
  readonly hop: SshHop
  /** 0 for the target, 1… for jump hosts. */
  readonly index: number
  readonly knownAs: KnownAs
  readonly settings: SshSettings
  /** A command to run instead of opening a TCP connection. Only the first hop can have a proxy command. */
  readonly proxyCommand: string | null
}

export interface KnownAs extends Address {
  /**
   * Identifies the first jump host or proxy command on the route to this host. It tells apart servers that
   * have the same address in different networks. Null if the host is reached directly or has a HostKeyAlias.
   */
  readonly gate: string | null
}

/**
 * Returns all hops in order, ending with the target. The saved connection's jump hosts and username override the
 * SSH config, but the config still determines how the first jump host is reached.
 */
export async function resolveSshRoute(endpoint: SshEndpoint, deps: RouteDeps): Promise<readonly RouteHop[]> {
  const savedHops = [...endpoint.jump, endpoint]
  const hops = await Promise.all(
    savedHops.map((hop, position) =>
      resolveHop(hop, position < endpoint.jump.length ? position + 1 : 0, deps),
    ),
  )
  const configuredJumps = hops[0] ? await resolveConfiguredJumps(hops[0], deps, []) : []
  const route = [
    ...configuredJumps.map((each, position) => ({ ...each, index: endpoint.jump.length + position + 1 })),
    ...hops,
  ]
  const [first] = route
  if (first === undefined) return []
  const { proxyCommand } = first.settings
  const firstHopGateway = proxyCommand === null ? null : `proxy-${digest(proxyCommand)}`
  const gate = toKnownHostsName(first.knownAs.host, first.knownAs.port)
  return route.map((each, position) => ({
    ...each,
    proxyCommand: position === 0 ? proxyCommand : null,
    knownAs:
      each.settings.hostKeyAlias === null
        ? { ...each.knownAs, gate: position === 0 ? firstHopGateway : gate }
        : each.knownAs,
  }))
}

/**
 * Returns the jump hosts for another server beside this one. The SSH config may name them only for this server.
 * For a saved jump host, it applies again anyway.
 */
export async function resolveJumpHosts(endpoint: SshEndpoint, deps: RouteDeps): Promise<SshEndpoint['jump']> {
  if (endpoint.jump.length > 0) return endpoint.jump
  return (await resolveSshRoute(endpoint, deps)).slice(0, -1).map(({ hop }) => hop)
}

const digest = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 12)

async function resolveHop(hop: SshHop, index: number, deps: RouteDeps): Promise<RouteHop> {
  return toRouteHop(hop, index, await resolveSshSettings(hop, deps))
}

function toRouteHop(hop: SshHop, index: number, settings: SshSettings): RouteHop {
  const { hostName: host, port, hostKeyAlias } = settings
  // Like ssh, look up a HostKeyAlias in known_hosts without a port.
  const knownHostsAddress = hostKeyAlias === null ? { host, port } : { host: hostKeyAlias, port: 22 }
  return {
    hop,
    index,
    host,
    port,
    knownAs: { ...knownHostsAddress, gate: null },
    settings,
    proxyCommand: null,
  }
}

/**
 * Returns the jump hosts that the SSH config specifies for `hop`. A ProxyJump under `Host *` also applies to
 * the jump host itself, so the recursion stops at any host that was already visited.
 */
async function resolveConfiguredJumps(
  hop: RouteHop,
  deps: RouteDeps,
  visited: readonly string[],
): Promise<readonly RouteHop[]> {
  const seen = [...visited, `${hop.host} ${hop.port}`]
  const jumps = await Promise.all(hop.settings.proxyJump.map((each) => resolveJumpHost(each, deps)))
  const [first, ...others] = jumps
  if (first === undefined || seen.includes(`${first.host} ${first.port}`)) return []
  return [...(await resolveConfiguredJumps(first, deps, seen)), first, ...others]
}

/** Parses a ProxyJump entry such as `ops@bastion:2200`. The user defaults to the one in the SSH config. */
async function resolveJumpHost(text: string, deps: RouteDeps): Promise<RouteHop> {
  const { host, port, user } = parseSshTarget(text)
  const settings = await resolveSshSettings({ host, port: port ?? 22, user }, deps)
  const hop = { host, port: port ?? 22, user: settings.user, auth: sshAuth.parse({ kind: 'auto' }) }
  return toRouteHop(hop, 0, settings)
}
