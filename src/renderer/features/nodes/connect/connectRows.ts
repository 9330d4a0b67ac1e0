// What each node needs before it can be reached, and the login that its form sends. Pure.
import type { AppErrorData, ErrorCode } from '../../../../shared/errors.ts'
import type { Connection, SshHop } from '../../../../shared/model/connection.ts'
import type { SwarmNode } from '../../../../shared/model/node.ts'
import type { NodeLink, NodeLinkState } from '../../../../shared/model/nodeLink.ts'
import type { FieldErrors } from '../../../ui/form/validation.ts'
import type { StatusAndWord } from '../../../ui/status.ts'
import { emptyForm, emptyHop, formOf, readForm, type HopForm } from '../../connections/connectionForm.ts'
import { asksUser, hostKeyOf, type HostKeyDetails } from '../../connections/hostKeyDetails.ts'
import { linkStatus } from '../linkWords.ts'

/** `connection`: as the connection logs in. `shared`: the login given once for several nodes. `own`: one for this node. */
export type LoginChoice = 'connection' | 'shared' | 'own'

export interface ConnectRow {
  readonly link: NodeLink
  readonly address: string
  readonly status: StatusAndWord
  /** What is being tried, or why it did not work; null where it works. */
  readonly detail: string | null
  readonly error: AppErrorData | null
  /** The host key that has to be compared first. */
  readonly key: HostKeyDetails | null
  readonly login: LoginChoice
}

/** The machine answered, but refused this login. */
const refusals: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'ssh.authFailed',
  'ssh.agentMissing',
  'ssh.keyUnreadable',
  'ssh.keyUnsupported',
  'ssh.passphraseNeeded',
  'ssh.secretNeeded',
  'docker.permission',
])

export const isReady = ({ state }: NodeLink): boolean => state.state === 'ready'
export const isUnderway = ({ state }: NodeLink): boolean =>
  state.state === 'testing' || state.state === 'asking'

/** @param refused why the login given last was not kept @param chosen by the user */
export function connectRow(
  link: NodeLink,
  node: SwarmNode | undefined,
  refused: AppErrorData | undefined,
  chosen: LoginChoice | undefined,
): ConnectRow {
  const { state } = link
  const address = node === undefined || node.address === '0.0.0.0' ? '' : node.address
  const error = isReady(link) ? null : (refused ?? (state.state === 'failed' ? state.error : null))
  const key = error?.code === 'ssh.hostKeyUnknown' ? hostKeyOf(error) : null
  return {
    link,
    address,
    status: error === null || isUnderway(link) ? linkStatus(state) : problem(error),
    detail: detailOf(state, error, key),
    error,
    key,
    login: chosen ?? suggested(error, address),
  }
}

function detailOf(
  state: NodeLinkState,
  error: AppErrorData | null,
  key: HostKeyDetails | null,
): string | null {
  if (state.state === 'testing') return state.step
  if (state.state === 'asking') return null
  if (key !== null) return 'Compare it below.'
  return error === null ? null : `${error.message} ${error.hint}`
}

function problem(error: AppErrorData): StatusAndWord {
  const { code } = error
  if (asksUser(error)) return { status: 'warn', word: 'Asks a question' }
  if (code === 'ssh.hostKeyUnknown') return { status: 'warn', word: 'Host key not confirmed' }
  if (code === 'nodeLink.none') return { status: 'warn', word: 'Login missing' }
  if (refusals.has(code)) return { status: 'warn', word: 'Login refused' }
  if (code.startsWith('docker.')) return { status: 'bad', word: 'Docker does not answer' }
  if (code.startsWith('ssh.hostKey')) return { status: 'bad', word: 'Host key changed' }
  return { status: 'bad', word: 'Out of reach' }
}

function suggested(error: AppErrorData | null, address: string): LoginChoice {
  if (error?.code === 'nodeLink.otherMachine') return 'own'
  if (error?.code === 'nodeLink.none') return address === '' ? 'own' : 'shared'
  return error !== null && refusals.has(error.code) && !asksUser(error) ? 'shared' : 'connection'
}

/** A login to begin with: the connection's user, and a password, because what the connection has was refused. */
export function firstLogin(connection: Connection | null): HopForm {
  const { endpoint } = connection ?? {}
  return { ...emptyHop(), auth: 'password', user: endpoint?.kind === 'ssh' ? endpoint.user : '' }
}

/** What the node has already, else the login to begin with at its address. */
export function ownLogin({ link: { own }, address }: ConnectRow, first: HopForm): HopForm {
  const before = own === null ? null : formOf({ name: '', readOnly: false, endpoint: own })
  return before?.kind === 'ssh' ? before.target : { ...first, host: address }
}

export function readLogin(hop: HopForm): { readonly login: SshHop } | { readonly errors: FieldErrors } {
  const read = readForm({ ...emptyForm(), name: 'node', target: hop })
  if ('errors' in read) return read
  const { endpoint } = read.draft
  if (endpoint.kind !== 'ssh') return { errors: {} }
  const { host, port, user, auth } = endpoint
  return { login: { host, port, user, auth } }
}
