// Adds, updates and removes the servers in a setup. Servers that are already listed are not added again.
import {
  withSecret,
  type DiscoveredEndpoint,
  type SshAuth,
  type SshEndpoint,
} from '#shared/model/connection.ts'
import type { SetupChoices, SetupMachine, SharedLogin } from '#shared/model/setup/setup.ts'
import { routeForEndpoint } from '#shared/model/setup/setupChoices.ts'
import type { ParsedHop } from '#shared/text/sshAddress.ts'
import { machineHost, machineKey } from '../machineNames.ts'
import type { ParsedHost } from '../parseHosts.ts'

export interface AddResult {
  readonly choices: Pick<SetupChoices, 'machines' | 'shared'>
  readonly added: readonly SetupMachine[]
  /** Hosts that were skipped because they are already in the list. */
  readonly duplicates: readonly string[]
}

/** IDs are random, so that a new server never inherits the check results of a removed one. */
const newId = (): string =>
  `m${Array.from(crypto.getRandomValues(new Uint8Array(5)), (each) => each.toString(16).padStart(2, '0')).join('')}`

type Route = SetupMachine['way']

function addRoutes(choices: SetupChoices, shared: SharedLogin, routes: readonly Route[]): AddResult {
  const hosts = new Set(choices.machines.map((each) => machineKey(each, shared)))
  const added: SetupMachine[] = []
  const duplicates: string[] = []
  for (const route of routes) {
    const machine: SetupMachine = { id: newId(), way: route }
    const key = machineKey(machine, shared)
    if (hosts.has(key)) duplicates.push(machineHost(machine))
    else added.push(machine)
    hosts.add(key)
  }
  return { choices: { machines: [...choices.machines, ...added], shared }, added, duplicates }
}

/** Fills in missing user names from ~/.ssh/config, including those of jump hosts. */
export function withConfiguredUsers(
  hosts: readonly ParsedHost[],
  users: Readonly<Record<string, string>>,
): readonly ParsedHost[] {
  const usersByHost = new Map(Object.entries(users))
  const withUser = <Hop extends ParsedHop>(hop: Hop): Hop => ({
    ...hop,
    user: hop.user ?? usersByHost.get(hop.host) ?? null,
  })
  return hosts.map((host) => ({ ...withUser(host), jump: host.jump.map(withUser) }))
}

/**
 * Adds servers to the setup. If the list was empty and all new servers have the same username, that username
 * is saved in the shared SSH settings.
 */
export function addHosts(choices: SetupChoices, hosts: readonly ParsedHost[]): AddResult {
  const usernames = new Set(hosts.map((each) => each.user))
  const [firstUsername] = usernames
  const shared =
    choices.machines.length === 0 &&
    usernames.size === 1 &&
    firstUsername !== null &&
    firstUsername !== undefined
      ? { ...choices.shared, user: firstUsername }
      : choices.shared
  return addRoutes(
    choices,
    shared,
    hosts.map((host) => toRoute(host, shared)),
  )
}

/** @param secrets the typed secret of each hop, which may be empty */
export const withSecrets = (shared: SharedLogin, [secret, ...others]: readonly string[]): SharedLogin => ({
  ...shared,
  auth: withSecret(shared.auth, secret || null),
  jump: shared.jump.map((hop, index) => ({ ...hop, auth: withSecret(hop.auth, others[index] || null) })),
})

function toRoute(host: ParsedHost, shared: SharedLogin): Route {
  const isShared =
    (host.user === null || host.user === shared.user) && host.keyPath === null && host.jump.length === 0
  if (isShared) {
    const port = host.port === null || host.port === shared.port ? {} : { port: host.port }
    return { kind: 'shared', host: host.host, ...port }
  }
  const user = host.user ?? shared.user
  const authOf = (path: string | null, auth = withSecret(shared.auth, null)): SshAuth =>
    path === null ? auth : { kind: 'key', path, passphrase: null }
  const hop = (each: ParsedHost['jump'][number]) => ({
    host: each.host,
    port: each.port ?? 22,
    user: each.user ?? user,
    auth: authOf(each.keyPath ?? null),
  })
  return {
    kind: 'own',
    endpoint: {
      kind: 'ssh',
      host: host.host,
      port: host.port ?? shared.port,
      user,
      // The shared password is only for servers with the shared user, and not for their jump hosts.
      auth: user === shared.user ? authOf(host.keyPath, shared.auth) : authOf(host.keyPath),
      jump: host.jump.length === 0 ? shared.jump : host.jump.map(hop),
      socket: '/var/run/docker.sock',
    },
  }
}

export const addDiscoveredHosts = (choices: SetupChoices, hosts: readonly DiscoveredEndpoint[]): AddResult =>
  addRoutes(
    choices,
    choices.shared,
    hosts.flatMap((each) => routeForEndpoint(each.endpoint) ?? []),
  )

type RemovalPatch = Pick<SetupChoices, 'machines' | 'plans' | 'accepted'>

/** Removes a server from the setup, along with its role, advertise address and ignored problems. */
export function withoutMachine({ machines, plans, accepted }: SetupChoices, id: string): RemovalPatch {
  return {
    machines: machines.filter((each) => each.id !== id),
    plans: Object.fromEntries(Object.entries(plans).filter(([key]) => key !== id)),
    accepted: accepted.filter((each) => !each.startsWith(`${id}/`)),
  }
}

type MachinesPatch = Pick<SetupChoices, 'machines'>

const withRoute = ({ machines }: SetupChoices, id: string, route: Route): MachinesPatch => ({
  machines: machines.map((each) => (each.id === id ? { id, way: route } : each)),
})

export const withCustomLogin = (choices: SetupChoices, id: string, endpoint: SshEndpoint): MachinesPatch =>
  withRoute(choices, id, { kind: 'own', endpoint })

/** Switches a server to the shared SSH settings, but keeps its host and port. */
export function withSharedLogin(choices: SetupChoices, id: string): MachinesPatch {
  const route = choices.machines.find((each) => each.id === id)?.way
  if (route?.kind !== 'own') return { machines: choices.machines }
  const { host, port } = route.endpoint
  return withRoute(choices, id, { kind: 'shared', host, ...(port === choices.shared.port ? {} : { port }) })
}
