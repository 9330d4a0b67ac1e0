// Every error has a code for program logic, a message for the user and a hint with the next step.
// The backend, the renderer and the REST API all share this file.
import { z } from 'zod'
import { withFixes, type Fix } from './fix.ts'

// Set the default validation messages for both the backend and the renderer.
z.config({ customError: defaultIssueMessage })

/**
 * The hint for each error code. `ErrorCode` is derived from this table, so every code has one.
 * An error's `message` says what happened and why. Its hint says what to do.
 */
export const hints = {
  'input.invalid': 'Correct the highlighted field and try again.',
  'rpc.unknownMethod':
    'This page is from a different version of Swarmdeck. Reload the page or restart Swarmdeck.',
  'rpc.disconnected': 'The page lost its connection to Swarmdeck and will reconnect automatically.',
  'rpc.forbidden': 'Open the URL that Swarmdeck printed at startup, or ask an admin for a new link.',
  'access.denied': 'Ask a Swarmdeck admin to do this for you or to give you a token with more access.',
  'rest.unknownRoute': 'See the routes in docs/reference/api.md.',
  'rest.methodNotAllowed': 'Use one of the methods listed in the Allow header.',
  cancelled: 'Try again when you are ready.',
  timeout: 'Check the network connection to the host, then try again.',
  internal: 'This is a bug in Swarmdeck. Open an issue and include the details.',

  'connection.notFound': 'Choose a saved connection, or add the connection again.',
  'connection.notConnected': 'Connect first, or wait until the connection is restored.',
  'connection.ambiguous': 'Specify a connection with ?connection=ID.',
  'connection.readOnly': 'Turn off read-only mode in the connection settings to allow changes.',

  'ssh.unreachable':
    'Check the address, the port, and any VPN or firewall between this computer and the host.',
  'ssh.authFailed':
    'Check the user name and the password or key. Make sure that the server allows this authentication method.',
  'ssh.agentMissing': 'Start an SSH agent and add a key (ssh-add), or use a key file.',
  'ssh.keyUnreadable': 'Choose a private key file that exists and is readable.',
  'ssh.keyUnsupported':
    'Use an ed25519, ECDSA or RSA key. Certificates and FIDO keys require the ssh command on Linux or macOS.',
  'ssh.passphraseNeeded': 'Enter the key’s passphrase, or add the key to your SSH agent.',
  'ssh.passwordExpired': 'Log in once with ssh in a terminal and change the password. Then try again.',
  'ssh.wrongUser': 'Change the SSH user name, and keep the same key.',
  'ssh.secretNeeded': 'Enter the password. It was not saved from the last session.',
  'ssh.hostKeyUnknown':
    'Compare the fingerprint with the one on the server, and trust the host key only if they match.',
  'ssh.hostKeyChanged':
    'Find out why the key changed. If the server was reinstalled, remove its old entry from known_hosts.',
  'ssh.hostKeyRevoked':
    'The key is marked @revoked in known_hosts. Do not connect. Find out who revoked the key.',
  'ssh.jumpFailed': 'Check that the jump host allows TCP forwarding and can reach the target.',
  'ssh.forwardRefused':
    'Set “AllowTcpForwarding yes” in the server’s sshd_config, or push the image to a registry that all nodes can reach.',
  'ssh.protocol': 'Check that an SSH server is listening on this port.',

  'docker.unreachable':
    'Check the address, the port, and any VPN or firewall between this computer and the host.',
  'docker.notFound': 'Install Docker on the host, or enter the path of its Docker socket.',
  'docker.notRunning': 'Start Docker on the host (systemctl start docker), then try again.',
  'docker.permission':
    'Add the user to the docker group, give the user passwordless sudo, or connect as a different user.',
  'docker.tooOld': 'Upgrade Docker to 20.10 or later.',
  'docker.tooNew':
    'Upgrade Swarmdeck. This Docker version no longer supports the API versions that Swarmdeck uses.',
  'docker.notAnEngine': 'Check the address and port. The service that responded is not Docker.',
  'tls.mismatch': 'Check the CA, the certificate and the key. Make sure that the endpoint uses TLS.',
  'tls.fileUnreadable': 'Choose PEM files that exist and are readable.',

  'swarm.none':
    'Create or join a swarm in Swarmdeck. You can also run “docker swarm init” or “docker swarm join” on the host, or connect to a different host.',
  'swarm.notManager':
    'Connect to a manager of this swarm. Workers only run containers and cannot view or change the cluster.',
  'swarm.locked': 'Enter the unlock key here, or run docker swarm unlock on the manager.',
  'swarm.noQuorum':
    'Bring enough managers back online. Without a quorum (a majority of managers), the swarm cannot be changed or read reliably.',
  'swarm.stateDamaged':
    'Volumes are not affected. If other managers have a leader, remove this node and add it again. Otherwise, restore a Raft backup or rebuild the cluster.',

  'swarm.already': 'Leave the current swarm first, or connect to a different host.',
  'swarm.tokenRefused':
    'Copy the current join token. The token you used may have been rotated, or may belong to another swarm.',
  'swarm.unlockKeyWrong':
    'The key may have been rotated. Run docker swarm unlock-key on an unlocked manager to get the current one.',
  'swarm.quorumAtRisk':
    'Bring managers back online or add a manager first. Force the change only if you accept losing quorum.',
  'swarm.oldAddress':
    'Update the manager’s address on the Cluster page first. Until then, only workers can join safely.',
  'swarm.lastManager': 'If this node leaves, the swarm will be deleted. Type the swarm’s name to confirm.',

  'nodeLink.none': 'Set up a connection to this node by entering its host, user and key.',
  'nodeLink.otherMachine': 'Enter the address that this computer uses to reach the node.',
  'host.rootNeeded':
    'Connect as root, enter the user’s sudo password, or allow passwordless sudo (NOPASSWD).',
  'host.commandFailed': 'Check the command output, fix the problem on the host, then try again.',
  'host.noShell': 'Connect to the host over SSH. Commands cannot be run through a TLS or demo connection.',
  'host.otherVersion':
    'Update the older Swarmdeck. To update the host, open Settings ▸ Always-on host on this computer.',
  'port.closed':
    'Check that the process in the container listens on all addresses, and that the node’s sshd_config allows TCP forwarding.',
  'terminal.notFound': 'Open a new terminal.',
  'terminal.noShell':
    'In the terminal settings, enter a command that the image includes. You can also open a shell on the node instead.',
  'terminal.tooMany': 'Close another terminal on this node first.',
  'setup.notFound': 'This setup was removed. Start a new one.',
  'setup.running': 'Wait for the setup to finish, or stop it.',
  'setup.notReady': 'Go back and complete that step first.',
  'backup.notFound': 'This backup no longer exists. Create a new one.',
  'backup.damaged': 'This backup is incomplete or damaged. Use a different one.',
  'backup.destinationFull':
    'Free up space at the destination, keep fewer backups, or choose another destination.',
  'backup.destinationRefused': 'Check the destination, its credentials and its permissions.',

  'command.failed': 'Check the command output, fix the problem, then run the command again.',
  'operation.failed': 'Fix the reported problem, then try again.',

  'compose.invalid': 'Fix the highlighted errors and try again.',
  'stack.planGone': 'This plan has expired or is out of date. Create a new plan.',
  'stack.fileUnchanged': 'Edit the stack file manually.',
  'stack.blocked': 'Fix the errors in the plan first.',
  'stack.jobRunning': 'Wait for the job to finish, or deploy the plan manually.',
  'stack.stopped': 'Rules skip a stopped stack until you start it.',
  'stack.revisionNotFound': 'That revision is no longer stored. Choose another from the history.',
  'standalone.noCompose':
    'Install Compose on the host (docker-compose-plugin or docker-compose), or join the host to a swarm.',
  'build.failed': 'Check the build log, fix the problem, then build again.',
  'git.failed': 'Check the URL and branch. Make sure that this computer has read access to the repository.',
  'git.loginNeeded': 'Enter a user name and a token with read access to the repository.',
  'git.missing': 'Install Git on this computer, or import the files from disk.',
  'alert.undelivered': 'Check the channel’s URL or command, then send a test.',
  'registry.refused':
    'Check the user name and the password or token. Make sure that the account has access to the registry.',
  'registry.helperFailed':
    'Run the credential helper in a terminal on this computer to see the error. To avoid the credential helper, save your registry credentials in Swarmdeck.',
  'registry.unreachable': 'Check that the registry’s address is correct and that this computer can reach it.',
  'volume.inUse': 'First remove the containers that use the volume.',
  'volume.mountFailed':
    'Check the server, the exported path and its permissions, and any firewall between the node and the server.',
  'data.atRisk': 'To keep the data, leave the service on the same node and volume.',
  'data.leftBehind': 'Add a constraint that moves the service back to the node that stores its data.',
  'file.changed': 'Copy your changes, then open the file again.',
  'object.inUse':
    'First remove the secret or config from the services that use it. To change its value, rotate it instead.',
  'object.name': 'This name is already in use. Choose a different one.',

  'engine.notFound': 'The item may have been removed. Refresh the list.',
  'engine.conflict': 'Review the current state before you try again.',
  'engine.invalid': 'Docker rejected the request. Fix the reported problem and try again.',
  'engine.failed': 'Check the Docker daemon log on the host, then try again.',
  'image.unresolved': 'Check the image name and tag, the registry, and your registry credentials.',
  'link.lost':
    'Swarmdeck is reconnecting. The data shown may be out of date until the connection is restored.',
  'desktop.failed': 'Check your operating system settings, then try again.',
  'store.failed': 'Check that the data folder is writable and the disk is not full.',
} as const

export type ErrorCode = keyof typeof hints
const isErrorCode = (value: unknown): value is ErrorCode =>
  typeof value === 'string' && Object.hasOwn(hints, value)

/** Errors for which retrying the same request can succeed. */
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

/** The serialized form for RPC and the audit log. `details` must never contain a secret. */
export const appErrorData = z.object({
  code: z.custom<ErrorCode>(isErrorCode),
  /** What happened and why, one sentence for the user. */
  message: z.string(),
  /** What to do next. */
  hint: z.string(),
  ...withFixes,
  retryable: z.boolean(),
  /** For `input.invalid`: the path of the field, as in `endpoint.port`. */
  field: z.string().optional(),
  /** Structured data for the UI or scripts, such as `fingerprint`. */
  details: z.record(z.string(), z.unknown()).optional(),
})
export type AppErrorData = z.infer<typeof appErrorData>

export interface AppErrorExtras {
  readonly field?: string
  readonly details?: Readonly<Record<string, unknown>>
  readonly cause?: unknown
  /** Overrides the code's default hint. */
  readonly hint?: string
  /** Defaults to the fixes of `cause`, if the error repeats its hint. */
  readonly fixes?: readonly Fix[] | undefined
}

/** The only error class that crosses module boundaries. The RPC server reports any other error as `internal`. */
export class AppError extends Error {
  readonly code: ErrorCode
  readonly hint: string
  readonly fixes: readonly Fix[]
  readonly retryable: boolean
  readonly field: string | undefined
  readonly details: Readonly<Record<string, unknown>> | undefined

  constructor(code: ErrorCode, message: string, extras: AppErrorExtras = {}) {
    super(message, { cause: extras.cause })
    this.name = 'AppError'
    this.code = code
    this.hint = extras.hint ?? hints[code]
    const { cause } = extras
    this.fixes = extras.fixes ?? (cause instanceof AppError && cause.hint === this.hint ? cause.fixes : [])
    this.retryable = retryableCodes.has(code)
    this.field = extras.field
    this.details = extras.details
  }

  toData(): AppErrorData {
    return {
      code: this.code,
      message: this.message,
      hint: this.hint,
      ...(this.fixes.length > 0 && { fixes: [...this.fixes] }),
      retryable: this.retryable,
      ...(this.field === undefined ? {} : { field: this.field }),
      ...(this.details === undefined ? {} : { details: { ...this.details } }),
    }
  }

  static fromData(data: AppErrorData): AppError {
    return new AppError(data.code, data.message, {
      hint: data.hint,
      fixes: data.fixes,
      ...(data.field === undefined ? {} : { field: data.field }),
      ...(data.details === undefined ? {} : { details: data.details }),
    })
  }

  /** Creates an `input.invalid` error with the message and field of the first issue. */
  static fromZod(error: z.ZodError): AppError {
    const issues = error.issues.map((each) => ({
      field: each.path.join('.'),
      message: getIssueMessage(each),
    }))
    const first = issues[0]
    return new AppError('input.invalid', first?.message ?? 'The input is not valid.', {
      field: first?.field ?? '',
      details: { issues },
      cause: error,
    })
  }
}

/** The message for an issue whose schema has none. Returns undefined to use zod's default. */
function defaultIssueMessage(issue: z.core.$ZodRawIssue): string | undefined {
  switch (issue.code) {
    case 'invalid_value':
      return `Use ${formatChoices(issue.values)}.`
    case 'invalid_union':
      return Array.isArray(issue.options) && issue.options.length > 0
        ? `Use ${formatChoices(issue.options)}.`
        : 'This value does not match any allowed format.'
    case 'invalid_type':
      if (issue.input === undefined) return 'This field is required.'
      return `Use ${typeLabels[issue.expected] ?? `a value of type ${issue.expected}`}.`
    case 'too_small':
      if (issue.origin === 'string' || issue.origin === 'array')
        return `The minimum length is ${issue.minimum}.`
      return issue.inclusive === false
        ? `Must be greater than ${issue.minimum}.`
        : `Must be at least ${issue.minimum}.`
    case 'too_big':
      if (issue.origin === 'string' || issue.origin === 'array')
        return `The maximum length is ${issue.maximum}.`
      return issue.inclusive === false
        ? `Must be less than ${issue.maximum}.`
        : `Must be at most ${issue.maximum}.`
    default:
      return undefined
  }
}

const typeLabels: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  object: 'an object',
  record: 'an object',
}

/** Returns text such as `active, pause or drain`. */
function formatChoices(values: readonly unknown[]): string {
  const words = values.map(String)
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} or ${words.at(-1) ?? ''}`
}

/** For an invalid record key, zod puts the message in a nested issue. */
const getIssueMessage = (issue: z.core.$ZodIssue): string =>
  (issue.code === 'invalid_key' ? issue.issues[0]?.message : undefined) ?? issue.message

/** Use at the end of a switch to make an unhandled variant a compile error. */
export function assertNever(value: never): never {
  throw new AppError('internal', `Unexpected variant: ${JSON.stringify(value)}`)
}
