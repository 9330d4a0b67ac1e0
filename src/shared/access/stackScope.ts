// API calls and actions declare which resources they affect, so that access can be checked for stack-scoped
// tokens. A stack-scoped token cannot use a call or action that has no such declaration.
import type { ResourceKind } from './access.ts'

/** A resource that belongs to a stack, by ID or name. */
export interface StackResource {
  readonly kind: 'stack' | 'service' | 'task' | 'secret' | 'config' | 'network' | 'volume' | ResourceKind
  readonly id: string
}
/** Null if the call affects resources that do not belong to a stack. */
export type StackResources = readonly StackResource[] | null

export const toStackResources = (kind: StackResource['kind'], ...ids: readonly string[]): StackResource[] =>
  ids.map((id) => ({ kind, id }))

/** Combines the lists. Returns null if any of them is null. */
export const mergeStackResources = (each: readonly StackResources[]): StackResources =>
  each.includes(null) ? null : each.flatMap((one) => one ?? [])

/** Derives the service from a task name such as `shop_api.3`. */
export const serviceOfTask = (name: string): StackResource[] =>
  toStackResources('service', name.replace(/\..*/, ''))

/** The stacks that a token is limited to. */
export interface TokenStackScope {
  readonly names: ReadonlySet<string>
  /**
   * Checks access by looking up which stacks own the resources. A resource that is shared with a stack outside
   * the token's scope can be viewed but not changed.
   * @throws AppError `engine.notFound` if the token cannot see a resource
   * @throws AppError `access.denied` if the token lacks permission
   */
  check(
    connectionId: string | null,
    resources: readonly StackResource[],
    mode: AccessMode,
    signal: AbortSignal,
  ): Promise<void>
  /**
   * Returns true if the resources belong to the token's stacks. The cluster is not queried. Deleted resources
   * are matched by name.
   */
  has(connectionId: string | null, resources: StackResources): boolean
}
export type AccessMode = 'see' | 'change'

export const isInStackScope = (
  { names }: Pick<TokenStackScope, 'names'>,
  { stack }: { readonly stack: string | null },
): boolean => stack !== null && names.has(stack)

/** Viewing a resource requires access to one of the stacks that own it. Changing it requires access to all of them. */
export function canUseResource(
  scope: Pick<TokenStackScope, 'names'>,
  owners: readonly { readonly stack: string | null }[],
  mode: AccessMode,
): boolean {
  return (
    owners.some((each) => isInStackScope(scope, each)) &&
    (mode === 'see' || owners.every((each) => isInStackScope(scope, each)))
  )
}

interface StackMember {
  readonly stack: string | null
}

/**
 * Returns the owners of a resource for access checks: its own stack, plus the stack of each service that uses
 * it.
 */
export const ownersOf = (resource: StackMember, users: readonly StackMember[]): readonly StackMember[] =>
  resource.stack === null ? users : [resource, ...users]

/**
 * Maps each secret or config name, without its version, to the stacks that own any of its versions. A
 * rotation affects all of those stacks.
 */
export const ownersByBase = (
  all: readonly (StackMember & { readonly base: string; readonly users: readonly StackMember[] })[],
) =>
  new Map(
    [...Map.groupBy(all, ({ base }) => base)].map(([base, versions]) => [
      base,
      versions.flatMap((each) => ownersOf(each, each.users)),
    ]),
  )

/** The error message for stack-scoped tokens. It is also shown as the tooltip of disabled controls. */
export const allStacksRequiredMessage = 'This requires a token with access to all stacks'
