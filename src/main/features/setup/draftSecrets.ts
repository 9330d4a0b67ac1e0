// Extracts the passwords and passphrases from a setup draft and stores them encrypted. They are decrypted
// only to connect to the servers.
import { SUDO_HOP, withSecret, type Endpoint } from '#shared/model/connection.ts'
import { machineEndpoint, type SetupChoices, type SetupMachine } from '#shared/model/setup/setup.ts'
import type { EndpointSecrets } from '#core/store/endpointSecrets.ts'
import { hopsOf, listSavedHops, splitEndpoint } from '#core/store/endpointSecrets.ts'
import { owners, type Secrets } from '#core/store/secrets.ts'

export interface SplitChoices {
  /** The user's choices, with every password and passphrase replaced by null. */
  readonly choices: SetupChoices
  /** The extracted secrets. `machineId` is null for credentials that several servers share. */
  readonly secrets: ReadonlyArray<{
    readonly machineId: string | null
    readonly hop: number
    readonly secret: string
  }>
}

/**
 * Wraps the shared SSH settings in an endpoint with a placeholder host name. This lets the regular endpoint
 * code extract and store their secrets, including the secrets for jump hosts.
 */
const sharedEndpoint = (choices: SetupChoices): Endpoint =>
  machineEndpoint({ id: 'shared', way: { kind: 'shared', host: 'shared' } }, choices.shared)

export function splitChoices(submitted: SetupChoices): SplitChoices {
  const secrets: Array<SplitChoices['secrets'][number]> = []
  const extract = (machineId: string | null, endpoint: Endpoint): Endpoint => {
    const split = splitEndpoint(endpoint)
    for (const [hop, secret] of [...split.hops.entries(), [SUDO_HOP, split.sudo] as const]) {
      if (secret !== null) secrets.push({ machineId, hop, secret })
    }
    return split.endpoint
  }
  const shared = extract(null, sharedEndpoint(submitted))
  const machines = submitted.machines.map((machine): SetupMachine => {
    if (machine.way.kind !== 'own') return machine
    const endpoint = extract(machine.id, machine.way.endpoint)
    return endpoint.kind === 'ssh' ? { ...machine, way: { kind: 'own', endpoint } } : machine
  })
  return {
    choices: {
      ...submitted,
      machines,
      shared:
        shared.kind === 'ssh'
          ? { ...submitted.shared, auth: shared.auth, jump: shared.jump }
          : submitted.shared,
    },
    secrets,
  }
}

/** Also deletes the secrets of servers and accounts that were removed or changed. */
export async function saveSecrets(
  secrets: Secrets,
  id: string,
  before: SetupChoices,
  { choices, secrets: submitted }: SplitChoices,
): Promise<void> {
  await secrets.reassign(owners.setup(id, null), sharedEndpoint(before), sharedEndpoint(choices))
  for (const machine of before.machines) {
    const updatedMachine = choices.machines.find((each) => each.id === machine.id)
    if (updatedMachine === undefined) secrets.forgetAll(owners.setup(id, machine.id))
    else
      await secrets.reassign(
        owners.setup(id, machine.id),
        machineEndpoint(machine, before.shared),
        machineEndpoint(updatedMachine, choices.shared),
      )
  }
  // Save the shared secrets first. Saving them last would delete the per-server secrets that were just saved.
  for (const each of submitted) if (each.machineId === null) await saveSecret(secrets, id, choices, each)
  for (const each of submitted) if (each.machineId !== null) await saveSecret(secrets, id, choices, each)
}

/** If `machineId` is null, the secret applies to every server that uses the shared credentials. */
export async function saveSecret(
  secrets: Secrets,
  id: string,
  choices: SetupChoices,
  { machineId, hop, secret }: SplitChoices['secrets'][number],
): Promise<void> {
  // Delete per-server secrets, which would otherwise override the new shared secret.
  if (machineId === null) {
    for (const machine of choices.machines)
      if (machine.way.kind === 'shared') secrets.forget(owners.setup(id, machine.id), hop)
  }
  await secrets.save(owners.setup(id, machineId), hop, secret)
}

/** A server's own secrets take precedence over the shared credentials. */
export function secretsOf(
  secrets: Secrets,
  id: string,
  machine: SetupMachine,
  endpoint: Endpoint,
): EndpointSecrets {
  const serverSecrets = secrets.forEndpoint(owners.setup(id, machine.id), endpoint)
  if (machine.way.kind !== 'shared') return serverSecrets
  const shared = secrets.forEndpoint(owners.setup(id, null), endpoint)
  return {
    hops: serverSecrets.hops.map((secret, hop) => secret ?? shared.hops[hop] ?? null),
    sudo: serverSecrets.sudo ?? shared.sudo ?? null,
  }
}

/**
 * Returns the IDs of the servers whose password is missing. Key passphrases are not checked, because
 * Swarmdeck learns that a key needs a passphrase only when it uses the key.
 */
export function machinesWithoutSecret(secrets: Secrets, id: string, choices: SetupChoices): string[] {
  return choices.machines
    .filter((machine) => {
      const endpoint = machineEndpoint(machine, choices.shared)
      const { hops } = secretsOf(secrets, id, machine, endpoint)
      return hopsOf(endpoint).some(({ auth }, hop) => auth.kind === 'password' && !hops[hop])
    })
    .map((machine) => machine.id)
}

export function listSavedSecrets(secrets: Secrets, id: string, choices: SetupChoices) {
  const saved = { '': listSavedHops(secrets.forEndpoint(owners.setup(id, null), sharedEndpoint(choices))) }
  const byMachine = choices.machines.map((machine): [string, number[]] => [
    machine.id,
    listSavedHops(secretsOf(secrets, id, machine, machineEndpoint(machine, choices.shared))),
  ])
  return { ...saved, ...Object.fromEntries(byMachine) }
}

/** Puts the secrets back into an endpoint, so that it can be saved as a connection. */
export function endpointWithSecrets(endpoint: Endpoint, { hops, sudo = null }: EndpointSecrets): Endpoint {
  if (endpoint.kind === 'local') return { ...endpoint, sudoPassword: sudo }
  if (endpoint.kind !== 'ssh') return endpoint
  return {
    ...endpoint,
    sudoPassword: sudo,
    auth: withSecret(endpoint.auth, hops[0] ?? null),
    jump: endpoint.jump.map((hop, index) => ({
      ...hop,
      auth: withSecret(hop.auth, hops[index + 1] ?? null),
    })),
  }
}
