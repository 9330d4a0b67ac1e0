// These hooks return the reason why the user cannot make a change, such as a missing role. Disabled
// controls show the reason.
import { useQuery } from '@tanstack/react-query'
import { highestRole, hasRequiredRole, formatRequiredRole, type Role } from '#shared/access/access.ts'
import { assertNever } from '#shared/errors.ts'
import { allStacksRequiredMessage } from '#shared/access/stackScope.ts'
import {
  getAffectedResources,
  getRequiredRole,
  type ActionInput,
  type ActionKind,
} from '#shared/actions/index.ts'
import { useClient } from '#api/ApiProvider.tsx'
import { appInfoQuery } from '#api/queries.ts'
import {
  useClusterSelect,
  useConnections,
  useTransportStatus,
  type ClusterSnapshot,
} from '#api/clusterHooks.ts'

/**
 * The access that a change requires: a role, or `cluster`. `cluster` requires at least the operator role and
 * a token that is not limited to certain stacks.
 */
export type RequiredAccess = Role | 'cluster'

export function getRequiredAccess(actions: readonly ActionInput[]): RequiredAccess {
  const role = highestRole(actions.map(getRequiredRole))
  return role === 'operator' && getAffectedResources(actions) === null ? 'cluster' : role
}

const blockedReasonSelectors: Readonly<Record<RequiredAccess, (state: ClusterSnapshot) => string | null>> = {
  viewer: (state) => getBlockedReason(state, 'viewer'),
  operator: (state) => getBlockedReason(state, 'operator'),
  cluster: (state) => getBlockedReason(state, 'cluster'),
  admin: (state) => getBlockedReason(state, 'admin'),
}

/** Returns why changes are blocked, or null if they are allowed. */
export function useDisabledReason(requiredAccess: RequiredAccess = 'operator'): string | null {
  const transport = useTransportStatus()
  const reason = useClusterSelect(blockedReasonSelectors[requiredAccess])
  return transport.state === 'open' ? reason : 'The page has lost its connection to Swarmdeck'
}

/** Actions that are allowed even if the host is not in a swarm or its swarm is broken. */
const worksWithoutSwarm: ReadonlySet<ActionKind> = new Set<ActionKind>([
  'compose.up',
  'compose.down',
  'swarm.init',
  'swarm.join',
  'swarm.leave',
  'swarm.unlock',
  'swarm.forceNew',
  'swarm.restore',
  'swarm.startEngine',
])

/** Like `useDisabledReason`, but allows changes even if the host has no swarm or its swarm is broken. */
export function useBlockedWithoutSwarm(): string | null {
  const transport = useTransportStatus()
  const reason = useClusterSelect((state) => getBlockedReason({ ...state, problem: null }, 'cluster'))
  return transport.state === 'open' ? reason : 'The page has lost its connection to Swarmdeck'
}

/** For changes that use node connections, and so work while the cluster connection is down. */
export function useBlockedWithoutConnection(connectionId: string): string | null {
  const transport = useTransportStatus()
  const saved = useConnections().list?.find((each) => each.connection.id === connectionId)
  if (transport.state !== 'open') return 'The page has lost its connection to Swarmdeck'
  return saved === undefined ? null : getAccessReason(saved.connection, 'cluster')
}

/** Like `useDisabledReason`, for tests that change nothing and so are allowed on read-only connections. */
export function useTestBlock(): string | null {
  const transport = useTransportStatus()
  const reason = useClusterSelect((state) =>
    getBlockedReason({ ...state, connection: { ...state.connection, readOnly: false } }),
  )
  return transport.state === 'open' ? reason : 'The page has lost its connection to Swarmdeck'
}

/** Like `useDisabledReason`, but takes a connection ID, because dialogs are rendered outside of ClusterContext. */
export function useDialogBlock(connectionId: string, actions: readonly ActionInput[]): string | null {
  const transport = useTransportStatus()
  const { list } = useConnections()
  const saved = list?.find((each) => each.connection.id === connectionId)
  if (transport.state !== 'open') return 'The page has lost its connection to Swarmdeck'
  if (saved === undefined) return null
  const needsSwarm = !actions.every((each) => worksWithoutSwarm.has(each.kind))
  const problem = needsSwarm ? saved.glance.problem : null
  return getBlockedReason(
    { connection: saved.connection, link: saved.glance.link, problem },
    getRequiredAccess(actions),
  )
}

/** Checks only the user's role. Use this for actions that do not change the cluster, such as muting alerts. */
export const useRoleBlock = (): string | null =>
  useClusterSelect(({ connection: { role } }) => (role === 'viewer' ? formatRequiredRole('operator') : null))

/** Checks the role for app-wide changes, such as editing the cluster list. */
export function useGlobalRoleBlock(requiredAccess: Role = 'admin'): string | null {
  const { data } = useQuery(appInfoQuery(useClient()))
  return data === undefined || hasRequiredRole(data.role, requiredAccess)
    ? null
    : `${formatRequiredRole(requiredAccess)} for all clusters`
}

export function getBlockedReason(
  { connection, link, problem }: Pick<ClusterSnapshot, 'connection' | 'link' | 'problem'>,
  requiredAccess: RequiredAccess = 'operator',
): string | null {
  const accessReason = getAccessReason(connection, requiredAccess)
  if (accessReason !== null) return accessReason
  switch (link.state) {
    case 'connected':
      return problem === null ? null : problem.message
    case 'reconnecting':
      return 'Reconnecting'
    case 'connecting':
    case 'asking':
      return 'Not connected yet'
    case 'idle':
    case 'failed':
      return 'Not connected'
    default:
      return assertNever(link)
  }
}

function getAccessReason(
  connection: ClusterSnapshot['connection'],
  requiredAccess: RequiredAccess,
): string | null {
  const role = requiredAccess === 'cluster' ? 'operator' : requiredAccess
  if (connection.role !== undefined && !hasRequiredRole(connection.role, role))
    return formatRequiredRole(role)
  if (requiredAccess === 'cluster' && connection.stacks !== undefined) return allStacksRequiredMessage
  return connection.readOnly ? 'This connection is read-only' : null
}
