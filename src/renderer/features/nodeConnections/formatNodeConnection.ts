// Display text for Swarmdeck's connection to a node: its status, connection method and root access.
import { type AppErrorData, assertNever, type ErrorCode } from '#shared/errors.ts'
import type { NodeConnectionInfo, NodeConnectionState, NodeRoute } from '#shared/model/nodeConnection.ts'
import { shellLine } from '#shared/text/shellQuote.ts'
import type { LabeledStatus } from '#ui/status/status.ts'

/** If no connection method is available for the node, the status is `None` instead of `Failed`. */
export function linkStatus(state: NodeConnectionState): LabeledStatus {
  switch (state.state) {
    case 'untested':
      return { status: 'idle', word: 'Untested' }
    case 'testing':
      return { status: 'busy', word: 'Testing' }
    case 'asking':
      return { status: 'warn', word: 'Prompt' }
    case 'ready':
      return { status: 'ok', word: 'Ready' }
    case 'failed':
      return failedStatus(state.error.code)
    default:
      return assertNever(state)
  }
}

function failedStatus(code: ErrorCode): LabeledStatus {
  if (code === 'nodeLink.none') return { status: 'idle', word: 'None' }
  // These errors are shown as warnings, because the connection only needs input from the user.
  if (code === 'ssh.hostKeyUnknown') return { status: 'warn', word: 'New key' }
  if (code === 'ssh.secretNeeded' || code === 'ssh.passphraseNeeded')
    return { status: 'warn', word: 'Prompt' }
  return { status: 'bad', word: 'Failed' }
}

/** Sort order in the table: statuses that need attention come first. */
export const linkOrder = ['Failed', 'New key', 'Prompt', 'Testing', 'None', 'Untested', 'Ready'] as const

const routeDescriptions: Readonly<Record<NodeRoute, string>> = {
  connection: 'Uses Swarmdeck’s existing connection to the cluster',
  direct: 'Directly to the node’s address, with the cluster’s credentials',
  throughManager: 'Through the connected manager as a jump host, with the same credentials',
  own: 'Custom route for this node',
}
export const describeRoute = (route: NodeRoute): string => routeDescriptions[route]

const rootAccessLabels: Readonly<
  Record<NonNullable<Extract<NodeConnectionState, { state: 'ready' }>['root']>, string>
> = {
  root: 'Yes, logged in as root',
  sudo: 'Yes, with sudo',
  none: 'No: the user has no root or sudo access, or sudo needs a password that Swarmdeck does not have',
}
/**
 * Describes whether Swarmdeck has root access to a node. TLS and demo connections never have root access,
 * because they cannot run commands.
 */
export const describeRootAccess = (root: keyof typeof rootAccessLabels, address: string): string =>
  /^(?:tls|demo) /.test(address) ? 'No: this connection type cannot run commands' : rootAccessLabels[root]

/** A connection method that was tried during a failed connection test, and the reason why it failed. */
export interface RouteAttempt {
  readonly way: string
  readonly address: string
  readonly message: string
}

const routeLabels: Readonly<Record<string, string>> = {
  connection: 'Cluster connection',
  direct: 'Direct',
  throughManager: 'Through the manager',
  own: 'Custom route',
}

/** Lists the failed connection attempts. A single attempt is not listed, because the error already describes it. */
export function listRouteAttempts(link: NodeConnectionInfo): readonly RouteAttempt[] {
  if (link.state.state !== 'failed') return []
  const attempts: unknown = link.state.error.details?.['tried']
  const all = (Array.isArray(attempts) ? attempts : []).flatMap((each: unknown) => {
    if (typeof each !== 'object' || each === null) return []
    const { way: route, address, message } = Object.fromEntries(Object.entries(each))
    if (typeof route !== 'string' || typeof address !== 'string' || typeof message !== 'string') return []
    return [{ way: routeLabels[route] ?? route, address, message }]
  })
  return all.length > 1 ? all : []
}

/** Returns a shell command that connects to the node the same way Swarmdeck does and runs `docker info`. */
export function linkCommand({ address }: Pick<NodeConnectionInfo, 'address'>): string {
  const [target = '', through = ''] = address.split(' through ')
  if (target.startsWith('tls '))
    return shellLine(['docker', '-H', `tcp://${target.slice(4)}`, '--tlsverify', 'info'])
  if (!target.includes('@')) return 'docker info'
  const jump = through === '' ? [] : ['-J', through.replaceAll(', ', ',')]
  // ssh does not accept `user@host:port`, so an address with a port must be written as an ssh:// URL.
  const hasPort = /:\d+$/.test(target) && (target.match(/:/g)?.length === 1 || target.includes(']:'))
  return shellLine(['ssh', ...jump, hasPort ? `ssh://${target}` : target, 'docker', 'info'])
}

export const isNodeConnectionError = ({ code }: AppErrorData): boolean => /^(?:ssh|nodeLink)\./.test(code)
