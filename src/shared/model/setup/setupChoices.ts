// The user's choices for a setup: the servers, their credentials and roles, and the swarm options.
import { z } from 'zod'
import { assertNever } from '../../errors.ts'
import { pinnedImage } from '../../imageTags.ts'
import { endpoint, sshAuth, withoutSecrets, type Endpoint } from '../connection.ts'
import { DEFAULT_DATA_PATH_PORT } from '../swarm/swarm.ts'

const sshEndpoint = endpoint.options[1]
const sshFields = sshEndpoint.shape

/** SSH credentials that several servers share. Secrets are write-only. */
export const sharedLogin = z.object({
  user: sshFields.user,
  port: sshFields.port,
  auth: sshAuth.default({ kind: 'auto' }),
  jump: sshFields.jump,
})
export type SharedLogin = z.infer<typeof sharedLogin>

/**
 * A server to add. `way.kind` determines how Swarmdeck connects to it:
 * - `shared`: over SSH, with the credentials that the servers share.
 * - `own`: over SSH, with separate settings for this server.
 * - `local`: through the Docker socket on this computer.
 */
export const setupMachine = z.object({
  id: z.string().min(1).max(64),
  way: z.discriminatedUnion('kind', [
    // The port has no default here, so that it falls back to the port in the shared SSH settings.
    z.object({ kind: z.literal('shared'), host: sshFields.host, port: sshFields.port.unwrap().optional() }),
    z.object({ kind: z.literal('own'), endpoint: sshEndpoint }),
    z.object({ kind: z.literal('local'), socket: z.string().trim().min(1).default('/var/run/docker.sock') }),
  ]),
})
export type SetupMachine = z.infer<typeof setupMachine>

/** Returns a server's endpoint. For a server of kind `shared`, fills in the shared SSH credentials. */
export function machineEndpoint(machine: SetupMachine, shared: SharedLogin): Endpoint {
  const { way } = machine
  switch (way.kind) {
    case 'local':
      return { kind: 'local', socket: way.socket }
    case 'own':
      return way.endpoint
    case 'shared':
      return {
        kind: 'ssh',
        host: way.host,
        port: way.port ?? shared.port,
        user: shared.user,
        auth: shared.auth,
        jump: shared.jump,
        socket: '/var/run/docker.sock',
      }
    default:
      return assertNever(way)
  }
}

export const machinePlan = z.object({
  role: z.enum(['manager', 'worker']),
  /** The advertise address, which must be one of the server's addresses. If null, the recommended address is used. */
  advertise: z.string().max(64).nullable(),
})
export type MachinePlan = z.infer<typeof machinePlan>

const cidr = z
  .string()
  .trim()
  .regex(/^\d{1,3}(\.\d{1,3}){3}\/\d{1,2}$/, 'Enter an address pool in CIDR notation, such as 10.0.0.0/8.')

/** Options that are set when a swarm is created. Ignored when joining an existing swarm. */
export const swarmOptions = z.object({
  addressPools: z.array(cidr).max(16).default([]),
  /** The prefix length of the subnets allocated from the pools. */
  subnetSize: z
    .number('Enter a number.')
    .int('Enter a whole number.')
    .min(8, 'Enter a prefix length from 8 to 29.')
    .max(29, 'Enter a prefix length from 8 to 29.')
    .default(24),
  dataPathPort: z
    .number('Enter a port number.')
    .int('Enter a whole number.')
    .min(1024, 'The data path port must be between 1024 and 49151.')
    .max(49151, 'The data path port must be between 1024 and 49151.')
    .default(DEFAULT_DATA_PATH_PORT),
  autolock: z.boolean().default(false),
})

const image = z.string().trim().min(1, 'Enter an image.').max(512)

/** BusyBox is small and has the tools that the network test needs. */
export const defaultVerifyImage = pinnedImage('busybox')

export const MAX_SETUP_SERVERS = 200
export const TOO_MANY_SERVERS = `You can add at most ${MAX_SETUP_SERVERS} servers at once.`

export const setupChoices = z.object({
  /** The name of the connection that will be saved. */
  name: z.string().trim().min(1, 'Give the swarm a name.').max(60, 'The name must be at most 60 characters.'),
  shared: sharedLogin,
  machines: z.array(setupMachine).max(MAX_SETUP_SERVERS, TOO_MANY_SERVERS),
  /**
   * The role and advertise address of each server, by server ID. A server that is not listed gets the
   * recommended values.
   */
  plans: z.record(z.string(), machinePlan),
  options: swarmOptions,
  /** The image for the network test. It needs sh, nc and httpd. Null skips the test. */
  verifyImage: image.nullable().default(defaultVerifyImage),
  /** Whether to apply each repair, by ID. Repairs that are not listed are applied if possible. */
  repairs: z.record(z.string().max(200), z.boolean()).default({}),
  /**
   * Connectivity problems that the user has chosen to ignore. Each entry is a server ID and the name of a
   * check, joined with `/`.
   */
  accepted: z.array(z.string().max(200)).max(5000),
})
export type SetupChoices = z.infer<typeof setupChoices>

/** Returns a copy that is safe to send to clients. */
export const withoutMachineSecrets = (choices: SetupChoices): SetupChoices => {
  const stripSecret = (auth: SetupChoices['shared']['auth']): SetupChoices['shared']['auth'] => {
    if (auth.kind === 'key') return { ...auth, passphrase: null }
    return auth.kind === 'password' ? { ...auth, password: null } : auth
  }
  const { shared } = choices
  return {
    ...choices,
    shared: {
      ...shared,
      auth: stripSecret(shared.auth),
      jump: shared.jump.map((hop) => ({ ...hop, auth: stripSecret(hop.auth) })),
    },
    machines: choices.machines.map((machine) => {
      if (machine.way.kind !== 'own') return machine
      const strippedEndpoint = withoutSecrets(machine.way.endpoint)
      return strippedEndpoint.kind === 'ssh'
        ? { ...machine, way: { kind: 'own', endpoint: strippedEndpoint } }
        : machine
    }),
  }
}

/** Setup runs shell commands, which requires SSH or a local socket. Returns null for other endpoints. */
export function routeForEndpoint(endpoint: Endpoint): SetupMachine['way'] | null {
  if (endpoint.kind === 'ssh') return { kind: 'own', endpoint }
  return endpoint.kind === 'local' ? { kind: 'local', socket: endpoint.socket } : null
}
