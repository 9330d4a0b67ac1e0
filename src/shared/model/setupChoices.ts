// What the user chooses for a set-up: machines and how to log in there, what each becomes, and the swarm's own options.
import { z } from 'zod'
import { assertNever } from '../errors.ts'
import { pinnedImage } from '../imageTags.ts'
import { endpoint, sshAuth, withoutSecrets, type Endpoint } from './connection.ts'

const sshEndpoint = endpoint.options[1]
const sshParts = sshEndpoint.shape

/** How to log in on machines that share it. Secrets are only ever inputs, as everywhere. */
export const sharedLogin = z.object({
  user: sshParts.user,
  port: sshParts.port,
  auth: sshAuth.default({ kind: 'auto' }),
  jump: sshParts.jump,
})
export type SharedLogin = z.infer<typeof sharedLogin>

/** One machine to take in. `shared` logs in as all of them; `own` has its whole endpoint; `local` is the engine here. */
export const setupMachine = z.object({
  id: z.string().min(1).max(64),
  way: z.discriminatedUnion('kind', [
    // Without the usual port as default: what is left out is as the shared login has it.
    z.object({ kind: z.literal('shared'), host: sshParts.host, port: sshParts.port.unwrap().optional() }),
    z.object({ kind: z.literal('own'), endpoint: sshEndpoint }),
    z.object({ kind: z.literal('local'), socket: z.string().trim().min(1).default('/var/run/docker.sock') }),
  ]),
})
export type SetupMachine = z.infer<typeof setupMachine>

/** How a machine is reached, with the login it shares filled in. */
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

/** What a machine becomes. */
export const machinePlan = z.object({
  role: z.enum(['manager', 'worker']),
  /** The address the other nodes reach it at; one of those found on it. Null: the recommended one. */
  advertise: z.string().max(64).nullable(),
})
export type MachinePlan = z.infer<typeof machinePlan>

const cidr = z
  .string()
  .trim()
  .regex(/^\d{1,3}(\.\d{1,3}){3}\/\d{1,2}$/, 'An address pool reads like 10.0.0.0/8.')

/** What is fixed when a swarm is made; ignored when machines join one that exists. */
export const swarmOptions = z.object({
  addressPools: z.array(cidr).max(16).default([]),
  /** Bits of the subnets cut from the pools. */
  subnetSize: z
    .number('Enter a number.')
    .int('A whole number.')
    .min(8, 'Between 8 and 29 bits.')
    .max(29, 'Between 8 and 29 bits.')
    .default(24),
  dataPathPort: z
    .number('Enter a port number.')
    .int('A port is a whole number.')
    .min(1024, 'A data path port is between 1024 and 49151.')
    .max(49151, 'A data path port is between 1024 and 49151.')
    .default(4789),
  autolock: z.boolean().default(false),
})

const image = z.string().trim().min(1, 'Enter an image.').max(512)

/** Tests the network unless the user names another: it has sh, nc and httpd, and is small. */
export const usualVerifyImage = pinnedImage('busybox')

/** What the user chooses. */
export const setupChoices = z.object({
  /** The name of the connection that will be saved. */
  name: z.string().trim().min(1, 'Give the swarm a name.').max(60, 'A name has at most 60 characters.'),
  shared: sharedLogin,
  machines: z.array(setupMachine).max(200, 'At most 200 machines at once.'),
  /** By machine id; a machine without one gets the recommendation. */
  plans: z.record(z.string(), machinePlan),
  options: swarmOptions,
  /** The image that tests the network between all nodes: it needs sh, nc and httpd, as busybox has. Null: it is not tested. */
  verifyImage: image.nullable().default(usualVerifyImage),
  /** By the id of a repair: whether the run does it. Left out: it does what it can. */
  repairs: z.record(z.string().max(200), z.boolean()).default({}),
  /** Blocked ways that the user wants to go on with all the same: `machineId/about`. */
  accepted: z.array(z.string().max(200)).max(5000),
})
export type SetupChoices = z.infer<typeof setupChoices>

/** As it may leave the program. */
export const withoutMachineSecrets = (choices: SetupChoices): SetupChoices => {
  const bare = (auth: SetupChoices['shared']['auth']): SetupChoices['shared']['auth'] => {
    if (auth.kind === 'key') return { ...auth, passphrase: null }
    return auth.kind === 'password' ? { ...auth, password: null } : auth
  }
  const { shared } = choices
  return {
    ...choices,
    shared: {
      ...shared,
      auth: bare(shared.auth),
      jump: shared.jump.map((hop) => ({ ...hop, auth: bare(hop.auth) })),
    },
    machines: choices.machines.map((machine) => {
      if (machine.way.kind !== 'own') return machine
      const own = withoutSecrets(machine.way.endpoint)
      return own.kind === 'ssh' ? { ...machine, way: { kind: 'own', endpoint: own } } : machine
    }),
  }
}
