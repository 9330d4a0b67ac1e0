// Why changes are not possible right now. Disabled controls show this reason, including any required role.
import { useQuery } from '@tanstack/react-query'
import { highestRole, mayAct, roleNeeded, type Role } from '../../../shared/access/access.ts'
import { assertNever } from '../../../shared/errors.ts'
import { beyondStacks } from '../../../shared/access/stackParts.ts'
import { partsOf, roleOf, type ActionInput, type ActionKind } from '../../../shared/actions/index.ts'
import { useClient } from '../../api/ApiProvider.tsx'
import { appInfoQuery } from '../../api/queries.ts'
import { useClusterSelect, useConnections, useWireState, type ClusterPicture } from '../../api/cluster.ts'

/** `cluster`: an operator whose token is for all stacks. */
export type Needed = Role | 'cluster'

export function neededFor(actions: readonly ActionInput[]): Needed {
  const role = highestRole(actions.map(roleOf))
  return role === 'operator' && partsOf(actions) === null ? 'cluster' : role
}

const blocks: Readonly<Record<Needed, (picture: ClusterPicture) => string | null>> = {
  viewer: (picture) => blockOf(picture, 'viewer'),
  operator: (picture) => blockOf(picture, 'operator'),
  cluster: (picture) => blockOf(picture, 'cluster'),
  admin: (picture) => blockOf(picture, 'admin'),
}

/** Null if changes are possible. @param needed the required role */
export function useBlocked(needed: Needed = 'operator'): string | null {
  const wire = useWireState()
  const reason = useClusterSelect(blocks[needed])
  return wire.state === 'open' ? reason : 'The page has lost its connection to Swarmdeck'
}

/** Actions for a host that is not in a swarm, or whose swarm is broken. */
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

/** Like `useBlocked`, but ignores swarm errors. */
export function useBlockedWithoutSwarm(): string | null {
  const wire = useWireState()
  const reason = useClusterSelect((picture) => blockOf({ ...picture, problem: null }, 'cluster'))
  return wire.state === 'open' ? reason : 'The page has lost its connection to Swarmdeck'
}

/** Like `useBlocked`, for dialogs, which render outside the cluster context. */
export function useDialogBlock(connectionId: string, actions: readonly ActionInput[]): string | null {
  const wire = useWireState()
  const { list } = useConnections()
  const saved = list?.find((each) => each.connection.id === connectionId)
  if (wire.state !== 'open') return 'The page has lost its connection to Swarmdeck'
  if (saved === undefined) return null
  const needsSwarm = !actions.every((each) => worksWithoutSwarm.has(each.kind))
  const problem = needsSwarm ? saved.glance.problem : null
  return blockOf({ connection: saved.connection, link: saved.glance.link, problem }, neededFor(actions))
}

/** Checks only the role. For actions that do not change the cluster, such as muting its alerts. */
export const useRoleBlock = (): string | null =>
  useClusterSelect(({ connection: { role } }) => (role === 'viewer' ? roleNeeded('operator') : null))

/** Checks the role for app-wide changes, such as editing the cluster list. */
export function useProgramBlock(needed: Role = 'admin'): string | null {
  const { data } = useQuery(appInfoQuery(useClient()))
  return data === undefined || mayAct(data.role, needed) ? null : `${roleNeeded(needed)} for all clusters`
}

export function blockOf(
  { connection, link, problem }: Pick<ClusterPicture, 'connection' | 'link' | 'problem'>,
  needed: Needed = 'operator',
): string | null {
  const role = needed === 'cluster' ? 'operator' : needed
  if (connection.role !== undefined && !mayAct(connection.role, role)) return roleNeeded(role)
  if (needed === 'cluster' && connection.stacks !== undefined) return beyondStacks
  if (connection.readOnly) return 'This connection is read-only'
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
