// Defines the permissions of an access token. A token has a role and can be limited to certain clusters and stacks.
// Each API call declares the permissions that it requires (see `contract/defineMethod.ts`).
// `rpc/dispatch.ts` enforces them for both the UI and scripts.
import { z } from 'zod'
import { AppError } from '../errors.ts'
import type { TokenStackScope } from './stackScope.ts'

/** Each role includes the permissions of the roles before it. */
export const role = z.enum(['viewer', 'operator', 'admin'])
export type Role = z.infer<typeof role>

export interface AccessRequirement {
  /** The minimum role. By default, reading requires `viewer` and making changes requires `operator`. */
  readonly role?: Role
  /**
   * The IDs of the clusters that the token must have access to. Use `all` for calls that affect shared
   * resources or Swarmdeck itself, and `none` to skip the cluster check.
   * Defaults to the call's `connectionId`, or to `all` if the call has no `connectionId`.
   */
  readonly clusters?: 'all' | 'none' | readonly string[]
  /** The repositories and revisions that the call reads, or saves to be read later. */
  readonly sources?: readonly SourceReference[]
}

/** A Git address or the ID of a stack revision. Neither has to belong to the cluster that a call names. */
export interface SourceReference {
  readonly kind: 'repository' | 'revision'
  readonly id: string
}

export const toSources = (
  kind: SourceReference['kind'],
  ...ids: readonly (string | undefined)[]
): SourceReference[] => ids.flatMap((id) => (id === undefined ? [] : { kind, id }))

/** Resource kinds that API calls identify by ID alone, without specifying a cluster. */
export type ResourceKind = 'operation' | 'terminal' | 'forward' | 'rule' | 'alert' | 'revision'
/** Returns the permissions needed to use all of the given resources. Unknown IDs are ignored. */
export type FindRequirement = (kind: ResourceKind, ids: readonly (string | number)[]) => AccessRequirement

export interface Access {
  /** The token's ID. */
  readonly id: string
  readonly role: Role
  /** Null means all clusters, including any added later. */
  readonly clusters: ReadonlySet<string> | null
  /** Null grants access to all stacks and to resources outside any stack. */
  readonly stacks: TokenStackScope | null
  readonly find: FindRequirement
  /** Throws an AppError if the token may not read the source. */
  readonly checkSource: (source: SourceReference) => void
}

export const hasRequiredRole = (granted: Role, needed: Role): boolean =>
  role.options.indexOf(granted) >= role.options.indexOf(needed)

export const highestRole = (roles: readonly Role[]): Role =>
  role.options.findLast((each) => roles.includes(each)) ?? 'viewer'

export const canSeeCluster = ({ clusters }: Pick<Access, 'clusters'>, connectionId: string | null): boolean =>
  clusters === null || (connectionId !== null && clusters.has(connectionId))

/** The error message for an insufficient role. It is also shown as the tooltip of disabled controls. */
export const formatRequiredRole = (needed: Role): string =>
  needed === 'admin' ? 'This requires the Admin role' : 'This requires the Operator or Admin role'

/**
 * @throws AppError `access.denied` if the token lacks permission
 * @throws AppError `connection.notFound` if the token cannot see the cluster
 */
export function assertAccess(
  { role: needed = 'viewer', clusters = 'all', sources = [] }: AccessRequirement,
  access: Access,
): void {
  if (!hasRequiredRole(access.role, needed))
    throw new AppError('access.denied', `${formatRequiredRole(needed)}.`, { details: { role: needed } })
  for (const source of sources) access.checkSource(source)
  if (access.clusters === null || clusters === 'none') return
  if (clusters === 'all')
    throw new AppError(
      'access.denied',
      'This action affects all clusters, but your token is limited to specific clusters.',
    )
  if (!clusters.every((id) => canSeeCluster(access, id)))
    throw new AppError('connection.notFound', 'There is no such connection.')
}
