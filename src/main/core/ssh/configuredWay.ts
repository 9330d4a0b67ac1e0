// The way to a machine as ssh would take it: the addresses behind aliases, and the jump hosts of the configuration.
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

/** One hop, where it really is, and under which name known_hosts holds its key. */
export interface WayHop extends Address {
  readonly hop: SshHop
  /** 0 the target, 1… the jump hosts. */
  readonly index: number
  readonly knownAs: KnownAs
  readonly settings: SshSettings
  /** What leads to the first hop instead of a TCP connection. */
  readonly proxyCommand: string | null
}

export interface KnownAs extends Address {
  /** What stands before it, as known_hosts names it; null where the address is reached from here, or is an alias. */
  readonly gate: string | null
}

/**
 * Every hop in order, the target last. Jump hosts that the connection names count more than those of the configuration; the
 * first one is reached as the configuration says for it. The user is always the connection's own.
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
  // As ssh does: the alias stands in known_hosts without a port.
  const known = hostKeyAlias === null ? { host, port } : { host: hostKeyAlias, port: 22 }
  return { hop, index, host, port, knownAs: { ...known, gate: null }, settings, proxyCommand: null }
}

/** A jump host of `Host *` stands before itself, too: whoever was on the way already is left out. */
async function jumpsBefore(hop: WayHop, deps: Facts, passed: readonly string[]): Promise<readonly WayHop[]> {
  const seen = [...passed, `${hop.host} ${hop.port}`]
  const jumps = await Promise.all(hop.settings.proxyJump.map((each) => jumpHost(each, deps)))
  const [first, ...others] = jumps
  if (first === undefined || seen.includes(`${first.host} ${first.port}`)) return []
  return [...(await jumpsBefore(first, deps, seen)), first, ...others]
}

/** As in `ops@bastion:2200`; without a login that of the configuration. */
async function jumpHost(text: string, deps: Facts): Promise<WayHop> {
  const { host, port, user } = sshTarget(text)
  const settings = await sshSettings({ host, port: port ?? 22, user }, deps)
  const hop = { host, port: port ?? 22, user: settings.user, auth: sshAuth.parse({ kind: 'auto' }) }
  return located(hop, 0, settings)
}
