// Resolves the route to a host as ssh would, including aliases and jump hosts from the SSH config.
import { createHash } from 'node:crypto'
import { sshAuth, type SshEndpoint, type SshHop } from '../../../shared/model/connection.ts'
import { sshTarget } from '../endpoints/endpoint.ts'
import { knownName } from './knownHosts.ts'
import type { LinkDeps } from '../endpoints/linkDeps.ts'
import { sshSettings, type SshSettings } from './sshSettings.ts'

type Facts = Pick<LinkDeps, 'homeDir' | 'env' | 'log'>

interface Address {
  readonly host: string
  readonly port: number
}

/** A hop with its resolved address and its name in known_hosts. */
export interface WayHop extends Address {
  readonly hop: SshHop
  /** 0 for the target, 1… for jump hosts. */
  readonly index: number
  readonly knownAs: KnownAs
  readonly settings: SshSettings
  /** Replaces the TCP connection to the first hop. */
  readonly proxyCommand: string | null
}

export interface KnownAs extends Address {
  /** The known_hosts name of the jump host or proxy in front of it. Null for direct hosts and with HostKeyAlias. */
  readonly gate: string | null
}

/**
 * Returns all hops in order, ending with the target. The connection's jump hosts override those in the SSH config,
 * but the config still determines how the first one is reached. The user always comes from the connection.
 */
export async function configuredWay(endpoint: SshEndpoint, deps: Facts): Promise<readonly WayHop[]> {
  const given = [...endpoint.jump, endpoint]
  const hops = await Promise.all(
    given.map((hop, at) => locate(hop, at < endpoint.jump.length ? at + 1 : 0, deps)),
  )
  const before = hops[0] ? await jumpsBefore(hops[0], deps, []) : []
  const way = [...before.map((each, at) => ({ ...each, index: endpoint.jump.length + at + 1 })), ...hops]
  const [first] = way
  if (first === undefined) return []
  const { proxyCommand } = first.settings
  const gateOfFirst = proxyCommand === null ? null : `proxy-${digest(proxyCommand)}`
  const gate = knownName(first.knownAs.host, first.knownAs.port)
  return way.map((each, at) => ({
    ...each,
    proxyCommand: at === 0 ? proxyCommand : null,
    knownAs:
      each.settings.hostKeyAlias === null
        ? { ...each.knownAs, gate: at === 0 ? gateOfFirst : gate }
        : each.knownAs,
  }))
}

const digest = (text: string): string => createHash('sha256').update(text).digest('hex').slice(0, 12)

async function locate(hop: SshHop, index: number, deps: Facts): Promise<WayHop> {
  return located(hop, index, await sshSettings(hop, deps))
}

function located(hop: SshHop, index: number, settings: SshSettings): WayHop {
  const { hostName: host, port, hostKeyAlias } = settings
  // Like ssh, look up a HostKeyAlias in known_hosts without a port.
  const known = hostKeyAlias === null ? { host, port } : { host: hostKeyAlias, port: 22 }
  return { hop, index, host, port, knownAs: { ...known, gate: null }, settings, proxyCommand: null }
}

/** Skips hosts that are already on the route, because a ProxyJump under `Host *` also applies to the jump host. */
async function jumpsBefore(hop: WayHop, deps: Facts, passed: readonly string[]): Promise<readonly WayHop[]> {
  const seen = [...passed, `${hop.host} ${hop.port}`]
  const jumps = await Promise.all(hop.settings.proxyJump.map((each) => jumpHost(each, deps)))
  const [first, ...others] = jumps
  if (first === undefined || seen.includes(`${first.host} ${first.port}`)) return []
  return [...(await jumpsBefore(first, deps, seen)), first, ...others]
}

/** Parses a ProxyJump entry such as `ops@bastion:2200`. The user defaults to the one in the SSH config. */
async function jumpHost(text: string, deps: Facts): Promise<WayHop> {
  const { host, port, user } = sshTarget(text)
  const settings = await sshSettings({ host, port: port ?? 22, user }, deps)
  const hop = { host, port: port ?? 22, user: settings.user, auth: sshAuth.parse({ kind: 'auto' }) }
  return located(hop, 0, settings)
}
