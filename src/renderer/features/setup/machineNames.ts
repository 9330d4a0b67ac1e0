// Display names, login strings and duplicate detection for servers.
import { assertNever } from '../../../shared/errors.ts'
import {
  machineEndpoint,
  type Setup,
  type SetupMachine,
  type SharedLogin,
} from '../../../shared/model/setup.ts'

/** The host as the user entered it. */
export function machineHost({ way }: SetupMachine): string {
  switch (way.kind) {
    case 'shared':
      return way.host
    case 'own':
      return way.endpoint.host
    case 'local':
      return 'this computer'
    default:
      return assertNever(way)
  }
}

/** Names by server ID. Uses the hostname once it is known, and adds the address if it is not unique. */
export function machineNames(setup: Setup): ReadonlyMap<string, string> {
  const read = new Map(setup.checks.map((each) => [each.machineId, each.facts?.hostname]))
  const hostnames = new Map(
    setup.choices.machines.map(({ id }) => [id, read.get(id) ?? setup.places[id]?.name ?? '']),
  )
  const times = new Map<string, number>()
  for (const { id } of setup.choices.machines) {
    const name = hostnames.get(id) ?? ''
    times.set(name, (times.get(name) ?? 0) + 1)
  }
  return new Map(
    setup.choices.machines.map((machine) => {
      const name = hostnames.get(machine.id) ?? ''
      const host = machineHost(machine)
      if (name === '') return [machine.id, host]
      return [machine.id, (times.get(name) ?? 0) > 1 ? `${name} (${host})` : name]
    }),
  )
}

/** For example, `deploy@10.40.0.11:2222 through bastion.fra`. */
export function machineLogin(machine: SetupMachine, shared: SharedLogin): string {
  const way = machineEndpoint(machine, shared)
  if (way.kind === 'local') return way.socket
  if (way.kind !== 'ssh') return machineHost(machine)
  const host = way.host.includes(':') ? `[${way.host}]` : way.host
  const port = way.port === 22 ? '' : `:${way.port}`
  const through = way.jump.map((hop) => hop.host)
  return `${way.user}@${host}${port}${through.length === 0 ? '' : ` through ${through.join(', ')}`}`
}

/** Entries that point to the same server have the same key, regardless of the user name. */
export function machineKey(machine: SetupMachine, shared: SharedLogin): string {
  const way = machineEndpoint(machine, shared)
  if (way.kind === 'local') return `local ${way.socket}`
  if (way.kind !== 'ssh') return machine.id
  return [...way.jump, way].map(({ host, port }) => `${host.toLowerCase()}:${port}`).join(' ')
}

/** Maps the ID of each duplicate to the ID of the first entry for that server. */
export function duplicates(
  machines: readonly SetupMachine[],
  shared: SharedLogin,
): ReadonlyMap<string, string> {
  const first = new Map<string, string>()
  const found = new Map<string, string>()
  for (const machine of machines) {
    const key = machineKey(machine, shared)
    const earlier = first.get(key)
    if (earlier === undefined) first.set(key, machine.id)
    else found.set(machine.id, earlier)
  }
  return found
}
