// Builds the rows of the "Connect nodes" dialog and validates the credentials that the user enters there.
import type { AppErrorData, ErrorCode } from '#shared/errors.ts'
import type { Connection, SshHop } from '#shared/model/connection.ts'
import type { SwarmNode } from '#shared/model/swarm/node.ts'
import type { NodeConnectionInfo, NodeConnectionState } from '#shared/model/nodeConnection.ts'
import type { FieldErrors } from '#ui/form/validation.ts'
import type { LabeledStatus } from '#ui/status/status.ts'
import {
  emptyForm,
  emptyHop,
  toConnectionForm,
  validateConnectionForm,
  type HopForm,
} from '../connections/connectionForm.ts'
import { needsUserInput, hostKeyOf, type HostKeyDetails } from '../connections/sshErrorDetails.ts'
import { linkStatus } from './formatNodeConnection.ts'

/**
 * Which SSH credentials to use for a node:
 * - `connection`: the credentials of the cluster connection
 * - `shared`: credentials that the user enters once for several nodes
 * - `own`: credentials that the user enters for this node only
 */
export type CredentialsChoice = 'connection' | 'shared' | 'own'

export interface ConnectRow {
  readonly link: NodeConnectionInfo
  readonly address: string
  readonly status: LabeledStatus
  /** The progress of the connection test, or its error message. Null once the node is connected. */
  readonly detail: string | null
  readonly error: AppErrorData | null
  /** Set if the node's SSH host key is unknown. The user must verify the key before Swarmdeck connects. */
  readonly key: HostKeyDetails | null
  readonly login: CredentialsChoice
}

/** Error codes that mean the node responded but authentication failed. */
const authErrorCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.authFailed',
  'ssh.agentMissing',
  'ssh.keyUnreadable',
  'ssh.keyUnsupported',
  'ssh.passphraseNeeded',
  'ssh.passwordExpired',
  'ssh.wrongUser',
  'ssh.secretNeeded',
  'docker.permission',
])

export const isReady = ({ state }: NodeConnectionInfo): boolean => state.state === 'ready'
export const isInProgress = ({ state }: NodeConnectionInfo): boolean =>
  state.state === 'testing' || state.state === 'asking'

/** @param loginError the error from the last attempt to connect with credentials that the user entered */
export function toConnectRow(
  link: NodeConnectionInfo,
  node: SwarmNode | undefined,
  loginError: AppErrorData | undefined,
  chosen: CredentialsChoice | undefined,
): ConnectRow {
  const { state } = link
  const address = node === undefined || node.address === '0.0.0.0' ? '' : node.address
  const error = isReady(link) ? null : (loginError ?? (state.state === 'failed' ? state.error : null))
  const key = error?.code === 'ssh.hostKeyUnknown' ? hostKeyOf(error) : null
  return {
    link,
    address,
    status: error === null || isInProgress(link) ? linkStatus(state) : toErrorStatus(error),
    detail: detailOf(state, error, key),
    error,
    key,
    login: chosen ?? suggestCredentialsChoice(error, address),
  }
}

function detailOf(
  state: NodeConnectionState,
  error: AppErrorData | null,
  key: HostKeyDetails | null,
): string | null {
  if (state.state === 'testing') return state.step
  if (state.state === 'asking') return null
  if (key !== null) return 'Compare the host key below.'
  return error === null ? null : `${error.message} ${error.hint}`
}

function toErrorStatus(error: AppErrorData): LabeledStatus {
  const { code } = error
  if (needsUserInput(error)) return { status: 'warn', word: 'Input required' }
  if (code === 'ssh.hostKeyUnknown') return { status: 'warn', word: 'Host key not confirmed' }
  if (code === 'ssh.secretNeeded') return { status: 'warn', word: 'Password required' }
  if (code === 'ssh.passphraseNeeded') return { status: 'warn', word: 'Passphrase required' }
  if (['nodeLink.none', 'ssh.agentMissing', 'ssh.keyUnreadable', 'ssh.keyUnsupported'].includes(code))
    return { status: 'warn', word: 'No credentials' }
  if (authErrorCodes.has(code)) return { status: 'warn', word: 'Login refused' }
  if (code.startsWith('docker.')) return { status: 'bad', word: 'Docker is not responding' }
  if (code.startsWith('ssh.hostKey')) return { status: 'bad', word: 'Host key changed' }
  return { status: 'bad', word: 'Unreachable' }
}

function suggestCredentialsChoice(error: AppErrorData | null, address: string): CredentialsChoice {
  if (error?.code === 'nodeLink.otherMachine') return 'own'
  if (error?.code === 'nodeLink.none') return address === '' ? 'own' : 'shared'
  return error !== null && authErrorCodes.has(error.code) && !needsUserInput(error) ? 'shared' : 'connection'
}

/**
 * Returns the initial form values for a node that rejected the cluster's credentials: the same SSH user, but
 * with password authentication.
 */
export function getDefaultCredentials(connection: Connection | null): HopForm {
  const { endpoint } = connection ?? {}
  return { ...emptyHop(), auth: 'password', user: endpoint?.kind === 'ssh' ? endpoint.user : '' }
}

/** Returns the node's saved SSH settings. If there are none, returns `defaults` with the node's address. */
export function getInitialCredentials(
  { link: { own, savedSecrets }, address }: ConnectRow,
  defaults: HopForm,
): HopForm {
  const savedForm =
    own === null ? null : toConnectionForm({ name: '', readOnly: false, endpoint: own, savedSecrets })
  return savedForm?.kind === 'ssh'
    ? { ...savedForm.target, hostKey: undefined }
    : { ...defaults, host: address }
}

export function parseCredentials(
  hop: HopForm,
): { readonly login: SshHop } | { readonly errors: FieldErrors } {
  const parsed = validateConnectionForm({ ...emptyForm(), name: 'node', target: hop })
  if ('errors' in parsed) return parsed
  const { endpoint } = parsed.draft
  if (endpoint.kind !== 'ssh') return { errors: {} }
  const { host, port, user, auth } = endpoint
  return { login: { host, port, user, auth } }
}
