// Saved connections to a Docker Engine, and their state.
import { z } from 'zod'
import { role } from '../access/access.ts'
import { appErrorData } from '../errors.ts'
import { hostName as host, sshUser as user, portNumber as port } from '../text/sshAddress.ts'

/** Secrets are write-only: they go into the secret store and are never returned. */
export const sshAuth = z.discriminatedUnion('kind', [
  /** Like the ssh command: tries the agent, then the key files from ~/.ssh/config or the default ones. */
  z.object({ kind: z.literal('auto') }),
  /** Only the agent (SSH_AUTH_SOCK, or the OpenSSH pipe on Windows). */
  z.object({ kind: z.literal('agent') }),
  /** A private key file, with a passphrase if it is encrypted. The main process expands `~`. */
  z.object({
    kind: z.literal('key'),
    path: z.string().trim().min(1, 'Choose a private key file.'),
    passphrase: z.string().nullish(),
  }),
  /**
   * The password is also used for a keyboard-interactive login that asks a single question with hidden input.
   */
  z.object({ kind: z.literal('password'), password: z.string().nullish() }),
  /** Keyboard-interactive: the user responds to the server's prompts, such as for one-time codes. */
  z.object({ kind: z.literal('interactive') }),
])
export type SshAuth = z.infer<typeof sshAuth>

/** `SHA256:` and 43 characters of base64, as ssh-keygen -l prints it. */
export const fingerprint = z
  .string()
  .trim()
  .regex(
    /^SHA256:[A-Za-z0-9+/]{43}=?$/,
    'Enter “SHA256:” followed by 43 characters, as printed by ssh-keygen -l.',
  )

export const sshHop = z.object({
  host,
  port: port.default(22),
  user,
  auth: sshAuth.default({ kind: 'auto' }),
  /**
   * The expected fingerprint of the host key. A matching key is still rejected if known_hosts lists it as
   * revoked or has a different key for the host.
   */
  hostKey: fingerprint.nullish(),
})
export type SshHop = z.infer<typeof sshHop>

/**
 * The index under which the target host's sudo password is stored. SSH secrets use index 0 for the target
 * host, and 1 and up for its jump hosts.
 */
export const SUDO_HOP = -1

const oneLine = /^[^\r\n]*$/
const multilineMessage = 'The sudo password cannot contain line breaks.'

/** Needed only if it differs from the login password. */
export const sudoPassword = z.string().regex(oneLine, multilineMessage).nullish()

/** Rejects a sudo password that contains a line break, because sudo would read only its first line. */
export function rejectMultilineSudoPassword(
  { hop, secret }: { readonly hop?: number | undefined; readonly secret: string },
  context: z.RefinementCtx,
): void {
  if (hop === SUDO_HOP && !oneLine.test(secret))
    context.addIssue({ code: 'custom', path: ['secret'], message: multilineMessage })
}

export const endpoint = z.discriminatedUnion('kind', [
  /** A unix socket, or a Windows named pipe such as //./pipe/docker_engine. */
  z.object({
    kind: z.literal('local'),
    socket: z.string().trim().min(1, 'Enter the path of the socket.'),
    sudoPassword,
  }),
  /** Docker over SSH, optionally through a chain of jump hosts. */
  sshHop.extend({
    kind: z.literal('ssh'),
    jump: z.array(sshHop).max(8, 'Use at most 8 jump hosts.').default([]),
    /** The Docker socket on the remote host. */
    socket: z.string().trim().min(1).default('/var/run/docker.sock'),
    sudoPassword,
  }),
  /** Docker over TCP with TLS. `ca`, `cert` and `key` are paths of PEM files. */
  z
    .object({
      kind: z.literal('tls'),
      host,
      port: port.default(2376),
      ca: z.string().trim().min(1, 'Choose the CA file.'),
      /** The client certificate and key. Both are empty if Docker does not require client authentication. */
      cert: z.string().trim().default(''),
      key: z.string().trim().default(''),
    })
    .refine(({ cert, key }) => cert !== '' || key === '', {
      path: ['cert'],
      message: 'Choose the certificate file for this key.',
    })
    .refine(({ cert, key }) => key !== '' || cert === '', {
      path: ['key'],
      message: 'Choose the key file for this certificate.',
    }),
  /** The simulated swarm. It runs inside Swarmdeck and listens on a private socket. */
  z.object({
    kind: z.literal('demo'),
    nodes: z.number().int().min(1).max(3000).default(5),
    services: z.number().int().min(1).max(10_000).default(12),
  }),
])
export type Endpoint = z.infer<typeof endpoint>
export type EndpointInput = z.input<typeof endpoint>
export type SshEndpoint = Extract<Endpoint, { kind: 'ssh' }>

export const connectionName = z
  .string()
  .trim()
  .min(1, 'Give the connection a name.')
  .max(60, 'The name must be at most 60 characters.')
  .regex(/^[^/\\\p{Cc}]+$/u, 'The name cannot contain slashes or control characters.')

export const connectionDraft = z.object({
  name: connectionName,
  readOnly: z.boolean().default(false),
  endpoint,
})
export type ConnectionDraft = z.infer<typeof connectionDraft>
export type ConnectionDraftInput = z.input<typeof connectionDraft>

/**
 * Where a connection's passwords and passphrases are stored:
 * - `none`: the connection needs no secrets.
 * - `saved`: on disk, encrypted.
 * - `session`: in memory until Swarmdeck exits.
 * - `missing`: nowhere, so the user must enter them again.
 */
export const secretState = z.enum(['none', 'saved', 'session', 'missing'])
export type SecretState = z.infer<typeof secretState>

/** The hops that have a saved secret: 0 for the target, 1 and up for its jump hosts, and `SUDO_HOP`. */
export const savedSecrets = z.array(z.number().int()).optional()

export function withSecret(auth: SshAuth, secret: string | null): SshAuth {
  if (auth.kind === 'key') return { ...auth, passphrase: secret }
  return auth.kind === 'password' ? { kind: 'password', password: secret } : auth
}

export function withoutSecrets(from: Endpoint): Endpoint {
  if (from.kind !== 'ssh' && from.kind !== 'local') return from
  const { sudoPassword: _, ...bare } = from
  if (bare.kind === 'local') return bare
  const jump = bare.jump.map((hop) => ({ ...hop, auth: withSecret(hop.auth, null) }))
  return { ...bare, auth: withSecret(bare.auth, null), jump }
}

/** A connection that is safe to send to clients. Parsing sets `passphrase` and `password` to null. */
export const connection = z.object({
  id: z.string(),
  name: z.string(),
  readOnly: z.boolean(),
  /** The caller's role on this cluster. If omitted, the caller has full access. */
  role: role.optional(),
  /** The stacks that the caller is limited to. If omitted, there is no limit. */
  stacks: z.array(z.string()).optional(),
  endpoint: endpoint.transform(withoutSecrets),
  demo: z.boolean(),
  /** Display text, such as `ssh deploy@10.20.0.11 through bastion.ams`. */
  address: z.string(),
  secrets: secretState,
  savedSecrets,
  createdAt: z.iso.datetime(),
  /** The swarm that this connection last reached. Omitted if it has never reached a manager. */
  swarmId: z.string().optional(),
})
export type Connection = z.infer<typeof connection>

/** The transport that carries Docker API requests. */
export const linkVia = z.enum([
  'socket',
  'tls',
  'ssh-stream',
  'ssh-dial-stdio',
  'ssh-sudo-dial-stdio',
  'demo',
])
export type LinkVia = z.infer<typeof linkVia>

/**
 * If the manager in the connection settings is unavailable, Swarmdeck connects to another manager of the same
 * swarm.
 */
const failover = z.object({
  /** The hostname of the configured manager. If the hostname is unknown, the connection name is used. */
  from: z.string(),
  /** Host name of the manager in use. */
  to: z.string(),
  /** Display text, such as `root@10.20.0.12`. */
  address: z.string(),
  /** Whether Docker on the configured manager is responding. */
  answers: z.boolean(),
  /**
   * Why the configured manager is not in use. Null if it has recovered and the connection is about to switch
   * back.
   */
  error: appErrorData.nullable(),
})
export type Failover = z.infer<typeof failover>

/** A manager that Swarmdeck could not fail over to, and the reason. */
const unusableManager = z.object({ nodeId: z.string(), name: z.string(), error: appErrorData })
export type UnusableManager = z.infer<typeof unusableManager>

/** A keyboard-interactive prompt from an SSH server. */
export const authPrompt = z.object({
  askId: z.string(),
  host: z.string(),
  title: z.string(),
  prompts: z.array(z.object({ text: z.string(), echo: z.boolean() })),
})
export type AuthPrompt = z.infer<typeof authPrompt>

/** Explains why the current attempt takes longer, for example because the SSH agent asks for approval. */
const waiting = z.string().optional()

/** The current state of a connection to a Docker Engine. */
export const linkState = z.discriminatedUnion('state', [
  /** Not connected yet, or disconnected by the user. */
  z.object({ state: z.literal('idle') }),
  /** The first connection attempt. `step` describes its progress. */
  z.object({ state: z.literal('connecting'), since: z.iso.datetime(), step: z.string(), waiting }),
  /** The server sent a keyboard-interactive prompt. Respond with `connections.answer`. */
  z.object({ state: z.literal('asking'), since: z.iso.datetime(), ...authPrompt.shape }),
  z.object({
    state: z.literal('connected'),
    since: z.iso.datetime(),
    via: linkVia,
    latencyMs: z.number().nullable(),
    engineVersion: z.string(),
    apiVersion: z.string(),
    /** For a TLS connection, the earliest expiration time of its certificates. */
    certificateUntil: z.iso.datetime().optional(),
    failover: failover.optional(),
  }),
  /**
   * The connection was lost and is retried automatically. The displayed data was last updated at
   * `lastLiveAt`.
   */
  z.object({
    state: z.literal('reconnecting'),
    since: z.iso.datetime(),
    lastLiveAt: z.iso.datetime(),
    attempt: z.number().int(),
    nextTryAt: z.iso.datetime().nullable(),
    error: appErrorData,
    waiting,
    /** If failover did not succeed, lists why each of the other managers could not be used. */
    others: z.array(unusableManager).optional(),
  }),
  /** `nextTryAt` is null if a retry cannot help, for example after a wrong password or a changed host key. */
  z.object({
    state: z.literal('failed'),
    since: z.iso.datetime(),
    lastLiveAt: z.iso.datetime().nullable(),
    nextTryAt: z.iso.datetime().nullable(),
    error: appErrorData,
    waiting,
    /** If failover did not succeed, lists why each of the other managers could not be used. */
    others: z.array(unusableManager).optional(),
  }),
])
export type LinkState = z.infer<typeof linkState>

interface SyncState {
  readonly synced: boolean
  readonly problem: unknown
  readonly link: LinkState
}
type Connected = Extract<LinkState, { readonly state: 'connected' }>
/** True if the state is up to date and the cluster can accept commands. */
export const isLive = <State extends SyncState>(
  state: State | null | undefined,
): state is State & { readonly link: Connected } =>
  state?.synced === true && state.problem === null && state.link.state === 'connected'

/** An endpoint found on this computer: a local engine, a Docker context or a host in ~/.ssh/config. */
export const discoveredEndpoint = z.object({
  source: z.enum(['local', 'context', 'sshConfig']),
  name: z.string(),
  address: z.string(),
  endpoint,
  /** The ID of the saved connection to this endpoint, if any. */
  savedAs: z.string().nullable(),
})
export type DiscoveredEndpoint = z.infer<typeof discoveredEndpoint>

export const connectionTest = z.object({
  via: linkVia,
  latencyMs: z.number(),
  engineVersion: z.string(),
  apiVersion: z.string(),
  nodeName: z.string(),
  swarm: z.enum(['manager', 'worker', 'none', 'locked']),
  swarmId: z.string().nullable(),
  /** The ID of an existing connection to the same swarm, if any. */
  savedAs: z.string().optional(),
})
export type ConnectionTest = z.infer<typeof connectionTest>
