// Errors are data: one code the program branches on, one sentence for the user, one hint that names the next step.
// Only zod is known here, so both sides and the REST host share the same table.
import { z } from 'zod'

// What a schema has no sentence of its own for reads as the others do, on both sides.
z.config({ customError: inWords })

/**
 * Every error code with its next step. The table is exhaustive by construction: a code without a hint does not exist.
 * The `message` of an error says what happened and why; the hint says what to do.
 */
export const hints = {
  'input.invalid': 'Correct the marked field and try again.',
  'rpc.unknownMethod':
    'The window and the program are of different versions; reload the page or restart Swarmdeck.',
  'rpc.disconnected': 'The page lost its link to Swarmdeck; it reconnects by itself.',
  'rpc.forbidden':
    'Open Swarmdeck with the address that the program printed, or with a new link of an admin.',
  'access.denied': 'Ask an admin of this Swarmdeck for another token, or to do it.',
  'rest.unknownRoute': 'See the routes in docs/api.md.',
  'rest.methodNotAllowed': 'Use one of the methods that the Allow header names.',
  cancelled: 'Start it again when you are ready.',
  timeout: 'Check the network between here and the machine, then try again.',
  internal: 'This is a fault of Swarmdeck. Copy the details into an issue.',

  'connection.notFound': 'Choose a saved connection, or add it again.',
  'connection.notConnected': 'Connect first, or wait until the link is back.',
  'connection.ambiguous': 'Name one with ?connection=ID.',
  'connection.readOnly': 'Turn off read-only in the settings of this connection to allow changes.',

  'ssh.unreachable': 'Check the address, the port, the VPN and the firewall between here and there.',
  'ssh.authFailed':
    'Check the user name and the password or key, and that the server accepts that way of logging in.',
  'ssh.agentMissing': 'Start an SSH agent and add a key (ssh-add), or choose a key file or a password.',
  'ssh.keyUnreadable': 'Choose a private key file that exists and that you may read.',
  'ssh.keyUnsupported':
    'Use an ed25519, ECDSA or RSA key. Certificates and FIDO keys need the ssh command of Linux or macOS.',
  'ssh.passphraseNeeded': 'Enter the passphrase of the key, or add the key to your SSH agent.',
  'ssh.secretNeeded': 'Enter the password; it is not kept from the last session.',
  'ssh.hostKeyUnknown': 'Compare the fingerprint with the one on the server, then trust it.',
  'ssh.hostKeyChanged':
    'Find out why the key changed. If the machine was reinstalled, remove its old line from known_hosts by hand.',
  'ssh.hostKeyRevoked': 'The key is marked @revoked in known_hosts. Do not connect; ask who revoked it.',
  'ssh.jumpFailed': 'Check that the jump host allows TCP forwarding and reaches the target.',
  'ssh.forwardRefused':
    'Allow it in sshd_config there (AllowTcpForwarding yes), or push the image to a registry that all nodes reach.',
  'ssh.protocol': 'Check that an SSH server answers on this port.',

  'docker.unreachable': 'Check the address, the port, the VPN and the firewall between here and there.',
  'docker.notFound': 'Install Docker on that machine, or point to the socket of its engine.',
  'docker.notRunning': 'Start the engine there (systemctl start docker), then try again.',
  'docker.permission':
    'Add the login to the group docker, allow sudo without a password for it, or use another login.',
  'docker.tooOld': 'Upgrade the engine to 20.10 or newer.',
  'docker.tooNew':
    'Upgrade Swarmdeck: this engine no longer speaks the API versions that this release knows.',
  'docker.notAnEngine': 'Check the address and the port: what answers there is not a Docker engine.',
  'tls.mismatch': 'Check the CA, the certificate and the key, and that the endpoint speaks TLS.',
  'tls.fileUnreadable': 'Choose PEM files that exist and that you may read.',

  'swarm.none':
    'Create a swarm on it, or let it join one: here, or there with docker swarm init or join. Or connect to another machine.',
  'swarm.notManager': 'Connect to a manager of this swarm: a worker cannot show or change the cluster.',
  'swarm.locked': 'Enter the unlock key here, or on that manager with docker swarm unlock.',
  'swarm.noQuorum':
    'Bring back enough managers: without a majority of them nothing can be read reliably or changed.',

  'swarm.already': 'Leave that swarm first, or connect to another machine.',
  'swarm.tokenRefused': 'Copy the join token again: it may have been rotated, or be of another swarm.',
  'swarm.unlockKeyWrong':
    'Use the key that docker swarm unlock-key prints on an unlocked manager; it may have been rotated.',
  'swarm.quorumAtRisk':
    'Bring managers back or add one first; or force it, if losing the quorum is what you want.',
  'swarm.oldAddress': 'Renew its address first, on the Cluster page. Workers may join meanwhile.',
  'swarm.lastManager': 'Leaving ends the swarm. Type its name to do it all the same.',

  'nodeLink.none': 'Give this node a way of its own: host, login and key.',
  'nodeLink.otherMachine': 'Give the node the address under which this machine reaches it.',
  'host.rootNeeded':
    'Use root, give the password for sudo with the login, or allow it sudo without a password (NOPASSWD).',
  'host.commandFailed': 'Read what it printed, correct the cause on that machine, then try again.',
  'host.noShell': 'Reach the machine over SSH: commands cannot be run through a TLS or demo connection.',
  'host.otherVersion':
    'Install the same version on both. After an update of the host, run there: sudo swarmdeck service install',
  'port.closed':
    'Check that the program in the container listens on all addresses, and that sshd_config there allows TCP forwarding.',
  'terminal.notFound': 'Open a new terminal.',
  'terminal.noShell':
    'Open a shell on its node, or name a program of the image in the settings of the terminal.',
  'terminal.tooMany': 'Close another terminal on this node first.',
  'setup.notFound': 'Begin a new set-up; this one was removed.',
  'setup.running': 'Wait until the run has ended, or stop it.',
  'setup.notReady': 'Go back to the step that it names and settle that first.',
  'backup.notFound': 'Make a new backup; this one is no longer there.',
  'backup.damaged': 'Use another backup: this one is not whole.',
  'backup.destinationFull': 'Free space there, keep fewer copies, or choose another destination.',
  'backup.destinationRefused': 'Check the destination, its login and its permissions.',

  'command.failed': 'Read the output of the command, correct the cause, then run it again.',
  'operation.failed': 'Correct the cause that it names, then try again.',

  'compose.invalid': 'Correct the marked places and try again.',
  'stack.planGone': 'Make the plan again: it was too old, or what it rests on has changed.',
  'stack.fileUnchanged': 'Change it in the file of the stack by hand.',
  'stack.blocked': 'Settle what the plan marks as an error first.',
  'stack.jobRunning': 'Wait for the job to finish, or deploy the plan manually.',
  'stack.revisionNotFound': 'Look at the history again; that revision is no longer kept.',
  'standalone.noCompose':
    'Install Compose on that machine (docker-compose-plugin, or docker-compose), or join it to a swarm.',
  'build.failed': 'Read the log of the build, correct what it names, then build again.',
  'git.failed': 'Check the address, the branch, and that this machine may read the repository.',
  'git.loginNeeded': 'Give a user name and a token that may read the repository.',
  'git.missing': 'Install git on this machine, or import the files from disk.',
  'alert.undelivered': 'Check the address or the command, then send a test.',
  'registry.refused': 'Check the user name, the password or token, and that the account may log in there.',
  'registry.helperFailed':
    'See what that program says in a terminal of this machine; or log in here: that login comes first.',
  'registry.unreachable': 'Check the registry’s address and that this machine reaches it.',
  'volume.inUse': 'Stop what uses it first; the volume’s page lists it.',
  'volume.mountFailed': 'Check the server, the export, its permissions and the firewall between.',
  'data.atRisk':
    'Keep the service with its data. If you mean to leave the data behind, confirm that (acceptDataLoss: true).',
  'data.leftBehind': 'Add a constraint that returns the service to the node with its data.',
  'object.inUse': 'Remove it from the services that use it first, or rotate it.',
  'object.name': 'Choose another name: this one is taken.',

  'engine.notFound': 'It may have been removed meanwhile; look at the list again.',
  'engine.conflict': 'Look at the present state and decide again.',
  'engine.invalid': 'The engine refused the request; correct what it names.',
  'engine.failed': 'Look at the engine’s own log on that machine, then try again.',
  'image.unresolved': 'Check the image’s name and tag, the registry, and that you are logged in there.',
  'link.lost': 'The link is being restored; what you see may be old until then.',
  'desktop.failed': 'Check the settings of your operating system, then try again.',
  'store.failed': 'Check that the data folder can be written and the disk is not full.',
} as const

export type ErrorCode = keyof typeof hints
const isErrorCode = (value: unknown): value is ErrorCode =>
  typeof value === 'string' && Object.hasOwn(hints, value)

/** Whether trying the same thing again, unchanged, can help. */
const retryableCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'timeout',
  'rpc.disconnected',
  'connection.notConnected',
  'ssh.unreachable',
  'ssh.jumpFailed',
  'ssh.forwardRefused',
  'docker.unreachable',
  'docker.notRunning',
  'swarm.noQuorum',
  'engine.failed',
  'link.lost',
])

/** How an error travels over a wire or into the audit log. `details` never holds a secret. */
export const appErrorData = z.object({
  code: z.custom<ErrorCode>(isErrorCode),
  /** What happened and why, one sentence for the user. */
  message: z.string(),
  /** What to do next. */
  hint: z.string(),
  retryable: z.boolean(),
  /** For `input.invalid`: the path of the field, as in `endpoint.port`. */
  field: z.string().optional(),
  /** Facts the screen or a script may use, such as `fingerprint`. */
  details: z.record(z.string(), z.unknown()).optional(),
})
export type AppErrorData = z.infer<typeof appErrorData>

export interface AppErrorExtras {
  readonly field?: string
  readonly details?: Readonly<Record<string, unknown>>
  readonly cause?: unknown
  /** Replaces the table's hint where the situation knows better. */
  readonly hint?: string
}

/** The one error class that crosses rooms. Anything else that is thrown becomes `internal` at the rpc server. */
export class AppError extends Error {
  readonly code: ErrorCode
  readonly hint: string
  readonly retryable: boolean
  readonly field: string | undefined
  readonly details: Readonly<Record<string, unknown>> | undefined

  constructor(code: ErrorCode, message: string, extras: AppErrorExtras = {}) {
    super(message, { cause: extras.cause })
    this.name = 'AppError'
    this.code = code
    this.hint = extras.hint ?? hints[code]
    this.retryable = retryableCodes.has(code)
    this.field = extras.field
    this.details = extras.details
  }

  toData(): AppErrorData {
    return {
      code: this.code,
      message: this.message,
      hint: this.hint,
      retryable: this.retryable,
      ...(this.field === undefined ? {} : { field: this.field }),
      ...(this.details === undefined ? {} : { details: { ...this.details } }),
    }
  }

  static fromData(data: AppErrorData): AppError {
    return new AppError(data.code, data.message, {
      hint: data.hint,
      ...(data.field === undefined ? {} : { field: data.field }),
      ...(data.details === undefined ? {} : { details: data.details }),
    })
  }

  /** The first problem of a failed parse as `input.invalid` at its field. */
  static fromZod(error: z.ZodError): AppError {
    const issues = error.issues.map((each) => ({ field: each.path.join('.'), message: reasonOf(each) }))
    const first = issues[0]
    return new AppError('input.invalid', first?.message ?? 'The input is not valid.', {
      field: first?.field ?? '',
      details: { issues },
      cause: error,
    })
  }
}

/** The reason of an issue whose schema gives none; undefined leaves it to zod. */
function inWords(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case 'invalid_value':
      return `Use ${oneOf(issue.values)}.`
    case 'invalid_union':
      return Array.isArray(issue.options) && issue.options.length > 0
        ? `Use ${oneOf(issue.options)}.`
        : 'This has none of the forms it may have.'
    case 'invalid_type':
      if (issue.input === undefined) return 'This is missing.'
      return `Use ${kinds[issue.expected] ?? `a value of the kind ${issue.expected}`}.`
    case 'too_small':
      if (issue.origin === 'string' || issue.origin === 'array') return `At least ${issue.minimum} long.`
      return issue.inclusive === false ? `Greater than ${issue.minimum}.` : `At least ${issue.minimum}.`
    case 'too_big':
      if (issue.origin === 'string' || issue.origin === 'array') return `At most ${issue.maximum} long.`
      return issue.inclusive === false ? `Less than ${issue.maximum}.` : `At most ${issue.maximum}.`
    default:
      return undefined
  }
}

const kinds: Readonly<Record<string, string>> = {
  string: 'a text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  object: 'an object',
  record: 'an object',
}

/** `active, pause or drain` */
function oneOf(values: readonly unknown[]): string {
  const words = values.map(String)
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} or ${words.at(-1) ?? ''}`
}

/** A key that is refused has its reason one level deeper. */
const reasonOf = (issue: z.core.$ZodIssue): string =>
  (issue.code === 'invalid_key' ? issue.issues[0]?.message : undefined) ?? issue.message

/** Ends an exhaustive switch: the compiler refuses it while a variant is left. */
export function assertNever(value: never): never {
  throw new AppError('internal', `Unexpected variant: ${JSON.stringify(value)}`)
}
