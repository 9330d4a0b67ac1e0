// Display names, SSH addresses and duplicate detection for servers.
import { assertNever } from '#shared/errors.ts'
import {
  machineEndpoint,
  type Setup,
  type SetupMachine,
  type SharedLogin,
} from '#shared/model/setup/setup.ts'

/** The host as the user entered it. */
export function machineHost({ way: route }: SetupMachine): string {
  switch (route.kind) {
    case 'shared':
      return route.host
    case 'own':
      return route.endpoint.host
    case 'local':
      return 'this computer'
    default:
      return assertNever(route)
  }
}

/**
 * Maps server IDs to display names. A server is shown by hostname as soon as the hostname is known. If two
 * servers have the same hostname, their addresses are added.
 */
export function machineNames(setup: Setup): ReadonlyMap<string, string> {
  const reported = new Map(setup.checks.map((each) => [each.machineId, each.facts?.hostname]))
  const hostnames = new Map(
    setup.choices.machines.map(({ id }) => [id, reported.get(id) ?? setup.places[id]?.name ?? '']),
  )
  const counts = new Map<string, number>()
  for (const { id } of setup.choices.machines) {
    const name = hostnames.get(id) ?? ''
    counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  return new Map(
    setup.choices.machines.map((machine) => {
      const name = hostnames.get(machine.id) ?? ''
      const host = machineHost(machine)
      if (name === '') return [machine.id, host]
      return [machine.id, (counts.get(name) ?? 0) > 1 ? `${name} (${host})` : name]
    }),
  )
}

/** For example, `deploy@10.40.0.11:2222 through bastion.fra`. */
export function formatSshAddress(machine: SetupMachine, shared: SharedLogin): string {
  const route = machineEndpoint(machine, shared)
  if (route.kind === 'local') return route.socket
  if (route.kind !== 'ssh') return machineHost(machine)
  const host = route.host.includes(':') ? `[${route.host}]` : route.host
  const port = route.port === 22 ? '' : `:${route.port}`
  const jumpHosts = route.jump.map((hop) => hop.host)
  return `${route.user}@${host}${port}${jumpHosts.length === 0 ? '' : ` through ${jumpHosts.join(', ')}`}`
}

/** Returns a key for detecting duplicate servers. The key ignores the SSH username. */
export function machineKey(machine: SetupMachine, shared: SharedLogin): string {
  const route = machineEndpoint(machine, shared)
  if (route.kind === 'local') return `local ${route.socket}`
  if (route.kind !== 'ssh') return machine.id
  return [...route.jump, route].map(({ host, port }) => `${host.toLowerCase()}:${port}`).join(' ')
}

/** Finds servers that are listed more than once. Maps each repeated entry's ID to the first entry's ID. */
export function findDuplicates(
  machines: readonly SetupMachine[],
  shared: SharedLogin,
): ReadonlyMap<string, string> {
  const firstIdByKey = new Map<string, string>()
  const duplicates = new Map<string, string>()
  for (const machine of machines) {
    const key = machineKey(machine, shared)
    const earlier = firstIdByKey.get(key)
    if (earlier === undefined) firstIdByKey.set(key, machine.id)
    else duplicates.set(machine.id, earlier)
  }
  return duplicates
}
